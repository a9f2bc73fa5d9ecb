"""Writes labelled series from the GutenTAG generator to a folder, in the layout of the NAB data.

Usage: pip install timeeval-gutentag==1.5.0 && python gutentag.py FOLDER [SEED]
"""
import json
import random
import sys
from pathlib import Path

import pandas as pd
from gutenTAG import GutenTAG

LENGTH = 4000
PERIODIC = {
    "sine": {"frequency": 2.0},
    "square": {"frequency": 2.0},
    "sawtooth": {"frequency": 2.0},
    "ecg": {"frequency": 5.0},
}
APERIODIC = {"random-walk": {"smoothing": 0.01}, "cylinder-bell-funnel": {"avg-pattern-length": 50}}
ANOMALIES = {
    "extremum": {"min": False, "local": False},
    "mean": {"offset": 1.0},
    "amplitude": {"amplitude_factor": 2.0},
    "variance": {"variance": 0.3},
    "platform": {"value": 0.0},
}
PERIODIC_ANOMALIES = {"frequency": {"frequency_factor": 2.0}}


def definitions(draw):
    for base, shape in {**PERIODIC, **APERIODIC}.items():
        kinds = {**ANOMALIES, **(PERIODIC_ANOMALIES if base in PERIODIC else {})}
        for kind, parameters in kinds.items():
            length = 1 if kind == "extremum" else draw.choice([50, 100, 150])
            anomaly = {"length": length, "kinds": [{"kind": kind, **parameters}]}
            oscillation = {"kind": base, "variance": draw.choice([0.01, 0.05, 0.1]), **shape}
            if base in PERIODIC:
                oscillation["frequency"] *= draw.choice([0.5, 1, 2])
            yield {
                "name": f"{kind}/{base}.csv",
                "length": LENGTH,
                "base-oscillations": [oscillation],
                "anomalies": [{"position": position, **anomaly} for position in ("middle", "end")],
            }


def windows_of(labels, times):
    """NAB's rule: windows are centred on the anomalies and together cover a tenth of the series."""
    starts = [index for index in range(1, LENGTH) if labels[index] and not labels[index - 1]]
    half = LENGTH // (20 * len(starts))
    return [[times[max(0, start - half)], times[min(LENGTH - 1, start + half)]] for start in starts]


def main(folder, seed):
    generator = GutenTAG(seed=seed)
    generator.load_config_dict({"timeseries": list(definitions(random.Random(seed)))})
    times = pd.date_range("2020-01-01", periods=LENGTH, freq="5min").strftime("%Y-%m-%d %H:%M:%S")
    windows = {}
    for series in generator.generate(return_timeseries=True):
        file = folder / series.name
        file.parent.mkdir(parents=True, exist_ok=True)
        frame = series.timeseries
        pd.DataFrame({"timestamp": times, "value": frame.iloc[:, 0].to_numpy()}).to_csv(file, index=False)
        windows[series.name] = windows_of(frame["is_anomaly"].to_numpy(), times)
    (folder / "windows.json").write_text(json.dumps(windows))


if __name__ == "__main__":
    main(Path(sys.argv[1]), int(sys.argv[2]) if len(sys.argv) > 2 else 2)
