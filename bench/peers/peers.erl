%% Runs the jobs of job.ts on Erlang/OTP. Receivers are gen_servers, and children are linked processes.
-module(peers).
-behaviour(gen_server).
-export([main/0, main/1, write_tls_options/1, init/1, handle_call/3, handle_cast/2]).

-define(REPETITION_US, 250000).
-define(HOPS, 1000).

main() -> main([node()]).

%% Receivers run on Node.
main([Node]) ->
    io:format("ready~n"),
    serve(Node).

serve(Node) ->
    case io:get_line("") of
        eof -> halt();
        Line ->
            [Kind, Width, _Handler, Payload] = string:lexemes(Line, " \n"),
            {_, Monitor} = spawn_monitor(fun() -> exit({shutdown, run(Kind, list_to_integer(Width), factory(Payload), Node)}) end),
            receive {'DOWN', Monitor, _, _, Reason} -> {shutdown, {Operations, Us}} = Reason end,
            io:format("~b ~f~n", [Operations, Us / 1.0e6]),
            serve(Node)
    end.

run("tell", Width, Make, Node) ->
    Sink = start(Node),
    rate(fun() ->
        times(Width, fun(Index) -> gen_server:cast(Sink, {count, Make(Index)}) end),
        Width = gen_server:call(Sink, take, infinity)
    end);
run("ask", Width, Make, Node) ->
    Sink = start(Node),
    Parent = self(),
    Start = now_us(),
    times(Width, fun(_) -> spawn_link(fun() -> Parent ! {asked, ask(Sink, Make, Start, 0)} end) end),
    Total = lists:sum([receive {asked, Count} -> Count end || _ <- lists:seq(1, Width)]),
    {Total, now_us() - Start};
run("spawn", Width, _, _) ->
    Parent = self(),
    rate(fun() ->
        times(Width, fun(_) -> spawn_link(fun() -> receive {work, From} -> From ! finished end end) ! {work, Parent} end),
        await_finished(Width),
        Width
    end);
run(Kind, Width, _, Node) when Kind =:= "ring"; Kind =:= "many" ->
    Relays = [start(case Index rem 2 of 1 -> node(); 0 -> Node end) || Index <- lists:seq(1, Width)],
    Count = case Kind of "ring" -> 1; "many" -> Width end,
    [begin
        {Before, [Relay | After]} = lists:split(Index, Relays),
        gen_server:call(Relay, {connect, list_to_tuple(lists:sublist(After ++ Before, Count)), self()})
     end || Index <- lists:seq(0, Width - 1)],
    rate(fun() ->
        [gen_server:cast(Relay, {pass, ?HOPS}) || Relay <- lists:sublist(Relays, Count)],
        await_finished(Count),
        Count * ?HOPS
    end).

start(Node) ->
    {ok, Pid} = erpc:call(Node, gen_server, start, [?MODULE, [], []]),
    link(Pid),
    Pid.

ask(Sink, Make, Start, Count) ->
    case Count band 15 =:= 0 andalso now_us() - Start >= ?REPETITION_US of
        true -> Count;
        false ->
            gen_server:call(Sink, {count, Make(Count)}),
            ask(Sink, Make, Start, Count + 1)
    end.

rate(Round) -> rate(Round, now_us(), 0).

rate(Round, Start, Done) ->
    Total = Done + Round(),
    case now_us() - Start of
        Us when Us >= ?REPETITION_US -> {Total, Us};
        _ -> rate(Round, Start, Total)
    end.

times(0, _) -> ok;
times(Count, Run) -> Run(Count), times(Count - 1, Run).

await_finished(Count) -> times(Count, fun(_) -> receive finished -> ok end end).

now_us() -> erlang:monotonic_time(microsecond).

%% The payloads of ../threads/payload.ts, as maps.
factory("16") -> fun(Index) -> #{to => 1, v => Index} end;
factory("100") ->
    fun(Index) ->
        #{user => <<"ada">>, amount => Index, by => #{branch => <<"amsterdam">>, desk => 12}, note => <<"rent for november">>}
    end;
factory("1k") ->
    fun(Index) ->
        Items = [#{sku => <<"A-10-4711">>, title => <<"a box of twelve steel nails">>, count => Line, cents => 1999 + (Index band 1023)}
                 || Line <- lists:seq(0, 11)],
        #{id => Index, customer => <<"ada">>, items => Items}
    end;
factory("64k") ->
    %% Erlang passes a pointer to a large binary. One copy for each message matches the buffer that Troupe's receiver gets.
    Bytes = binary:copy(<<7>>, 65536),
    fun(_) -> binary:copy(Bytes) end;
factory("mixed") ->
    [Small, Medium, Large] = [factory(Name) || Name <- ["16", "100", "1k"]],
    fun(Index) when Index rem 10 =:= 0 -> Large(Index);
       (Index) when Index rem 2 =:= 0 -> Small(Index);
       (Index) -> Medium(Index)
    end.

init([]) -> {ok, 0}.

handle_call({count, _}, _, Count) -> {reply, Count + 1, Count + 1};
handle_call(take, _, Count) -> {reply, Count, 0};
handle_call({connect, Neighbours, Starter}, _, _) -> {reply, ok, {Neighbours, 0, Starter}}.

handle_cast({count, _}, Count) -> {noreply, Count + 1};
handle_cast({pass, 0}, {_, _, Starter} = State) ->
    Starter ! finished,
    {noreply, State};
handle_cast({pass, Hops}, {Neighbours, Next, Starter}) ->
    gen_server:cast(element(Next rem tuple_size(Neighbours) + 1, Neighbours), {pass, Hops - 1}),
    {noreply, {Neighbours, Next + 1, Starter}}.

%% TLS 1.3 with a throwaway certificate. The handshake is not measured, so it verifies nothing.
write_tls_options([File]) ->
    Key = [{key, {namedCurve, secp256r1}}, {digest, sha256}],
    Server = public_key:pkix_test_data(#{root => Key, peer => Key}),
    Both = [{versions, ['tlsv1.3']}, {verify, verify_none}],
    ok = file:write_file(File, io_lib:format("~w.~n", [[{server, Server ++ Both}, {client, Both}]])),
    halt().
