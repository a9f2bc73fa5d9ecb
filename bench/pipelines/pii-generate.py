# Prints labelled sentences as JSON. Faker supplies the values, and Presidio Research the English templates.
import json, re, sys, sysconfig
from pathlib import Path
from faker import Faker

presidio = Path(sysconfig.get_path('purelib'), 'presidio_evaluator/data_generator/raw_data/templates.txt')
russian = Path(__file__).with_name('pii-russian-templates.txt')
types = {'credit_card_number': 'card', 'phone_number': 'phone', 'email': 'email', 'iban': 'iban',
         'snils': 'snils', 'individuals_inn': 'inn', 'businesses_inn': 'inn'}
aliases = {'ip_address': 'ipv4', 'person': 'name', 'organization': 'company', 'zipcode': 'postcode'}
constants = {'secondary_address': 'Apt. 4', 'age': '42', 'nationality': 'Canadian', 'nation_woman': 'Frenchwoman', 'nation_plural': 'Danes',
             'us_driver_license': 'D1234567', 'state_abbr': 'CO'}

def fill(faker, field):
    field = aliases.get(field, field)
    value = constants.get(field) or str(getattr(faker, field)())
    if field in types:
        # Extensions are not part of the label.
        return re.sub(r'^(.*?)(x\d+)?$', lambda found: '{%s:%s}%s' % (types[field], found[1], found[2] or ''), value)
    if re.match(r'((first|last|middle)_)?name', field):
        parts = re.match(r'((?:Mrs?|Ms|Miss|Dr)\.? |тов\. |г-н |г-жа )?(.*?)( (?:MD|DDS|PhD|DVM|Jr\.|I+|IV|V))?$', value)
        return '%s{name:%s}%s' % (parts[1] or '', parts[2], parts[3] or '')
    # Faker names companies and streets after people, so they are left out of the score.
    return '{ignore:%s}' % value if re.match('company|address|street|city', field) else value

def sentences(locale, file, repeats):
    faker = Faker(locale)
    faker.seed_instance(int(sys.argv[1]))
    templates = [line.replace('\\n', '\n') for line in file.read_text('utf8').splitlines() if line and line[0] != '#']
    return [re.sub(r'\{\{(\w+)\}\}', lambda found: fill(faker, found[1]), line) for line in templates * repeats]

print(json.dumps({'english': sentences('en_US', presidio, 3) + sentences('en_GB', presidio, 2),
                  'russian': sentences('ru_RU', russian, 20)}))
