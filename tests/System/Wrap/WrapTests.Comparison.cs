namespace Cavra.Actors.SystemTests.Wrap;

/// <summary>Runs the same generated calls through the real tools and the drop-ins. <c>CAVRA_WRAP_CALLS=COUNT:SEED</c> selects others.</summary>
public sealed partial class WrapTests
{
    // Most changes are not idempotent, so one that ran twice shows in the output or the final state. `#` becomes a number.
    private static readonly string[] Calls =
    [
        """ssh web-1 "echo # >>$N/log" """,
        """ssh web-1 "false; echo \"[\$UNSET]\"; echo # >>$N/log; echo to-error >&2; exit #" """,
        """ssh web-1 "cd $N; sed -i 's/\$/ #/' conf; grep -c missing conf" """,
        """ssh web-1 mkdir $N/dir#""",
        """ssh web-1 "tee -a $N/log" <input""",
        """ssh web-1 "cat >>$N/log" <unended""",
        """ssh -T web-1 bash -s <script""",
        """ssh -n web-1 echo 'a   b' '"c   d"' '$((# + 1))'""",
        """ssh web-1 "grep -c '<h1>' $N/log; printf 'no newline'" """,
        """ssh web-1 grep -q '^#' $N/conf""",
        """ssh web-1 ls $N/missing""",
        """ssh web-1 "wc -l <$N/log | tr -d ' '" """,
        """scp input web-1:$N/copy#""",
        """scp web-1:$N/conf fetched""",
        """kubectl -n $NS create configmap map# --from-file=input""",
        """kubectl -n $NS patch configmap list --type=json -p '[{"op":"add","path":"/metadata/finalizers/-","value":"a.io/f#"}]'""",
        """kubectl -n $NS scale deployment/api --replicas #""",
        """kubectl -n $NS apply -f - <manifest""",
        """kubectl -n $NS get configmap map# -o 'jsonpath={.data}'""",
        """kubectl -n $NS delete configmap map# -o name""",
        """helm -n $NS upgrade --install app ./chart --set size=# -o json --no-hooks""",
    ];

    private const string ComparisonSetup = """
        echo 'line with $HOME and `quotes`' >input; printf 'no end' >unended
        printf 'false\necho "script $((1 + 1))" >>%s/log\n' $N >script
        echo '{apiVersion: v1, kind: ConfigMap, metadata: {name: piped}, data: {a: b}}' | sed 's/^{//; s/}$//; s/, \(kind\|metadata\|data\)/\n\1/g' >manifest
        mkdir -p chart/templates
        printf 'apiVersion: v2\nname: app\nversion: 1.0.0\n' >chart/Chart.yaml
        printf 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: app}\ndata: {size: "{{ .Values.size }}", revision: "{{ .Release.Revision }}"}\n' \
          >chart/templates/map.yaml
        for NS in $N-plain $N-wrapped; do
          kubectl create namespace $NS
          kubectl -n $NS create deployment api --image=api:1
          kubectl -n $NS create configmap list
          kubectl -n $NS patch configmap list -p '{"metadata":{"finalizers":["a.io/first"]}}'
        done
        """;

    // Helm prints times and paths. `attempt` kills a call at one stage, unless it has its result by then.
    internal const string ComparisonFunctions = """
        show() { echo "$1: exit $2"; [[ $1 == helm* ]] || { cat out; grep -v '^cavra: \(waiting for approval\|this call repeats\)' err; }; echo; }
        call() { eval "$1" >out 2>err; show "$1" $?; }
        attempt() {
          [ $3 != approval ] || touch hold
          : >err; eval "exec $1" >out 2>err & local process=$!
          case $3 in
            approval) until grep -q 'waiting for approval' err || ! kill -0 $process; do :; done ;;
            recorded) until grep -q '"is_change":true' $CAVRA_WRAP/calls.json || ! kill -0 $process; do :; done ;;
            *) timeout $3 tail --pid=$process -s 0.01 -f /dev/null ;;
          esac 2>/dev/null
          kill -$2 $process 2>/dev/null; wait $process 2>/dev/null; local code=$?
          rm -f hold
          if [ $code -gt 128 ]; then call "$1"; else show "$1" $code; fi
        }

        """;

    private const string ReadState = """
        kubectl -n $NS get configmaps,deployments --field-selector metadata.name!=kube-root-ca.crt \
          -o 'jsonpath={range .items[*]}{.metadata.name} {.data} {.metadata.finalizers} {.spec.replicas}{"\n"}{end}'
        """;

    [Fact]
    public async Task GeneratedCalls_KilledAndRepeated_MatchTheRealTools()
    {
        var (calls, seed) = GenerateCalls(Calls);
        var attempts = GenerateAttempts(calls, seed);
        await _program.RunPlainAsync(ComparisonSetup);
        foreach (var host in (string[])["web-1", "plain-1"])
            await _program.ReadHostAsync($"mkdir {_program.Name}; cd {_program.Name}; echo start >log; echo port >conf", host);

        var plain = await _program.RunPlainAsync(
            $"NS=$N-plain\n{ComparisonFunctions}{string.Concat(calls.Select(call => $"call {call}\n"))}cat fetched; rm -f fetched");
        var wrapped = await _program.RunAgentAsync(
            $"NS=$N-wrapped\nkubectl config use-context prod-eu >/dev/null\n{ComparisonFunctions}{string.Join('\n', attempts)}\ncat fetched");

        wrapped.Output.Replace("-wrapped", "-plain", StringComparison.Ordinal).ShouldBe(plain.Output, $"seed {seed}");
        var listFiles = $"cd {_program.Name}; find . | sort; tail -n 99 $(find . -type f | sort)";
        (await _program.ReadHostAsync(listFiles)).ShouldBe(await _program.ReadHostAsync(listFiles, "plain-1"), $"seed {seed}");
        var state = await _program.RunPlainAsync($"NS=$N-wrapped\n{ReadState}");
        state.Output.ShouldBe((await _program.RunPlainAsync($"NS=$N-plain\n{ReadState}")).Output, $"seed {seed}");
        state.Output.ShouldContain("a.io/first");
    }

    /// <summary>Returns a line for each call that kills it at a random stage, and repeats it.</summary>
    internal static List<string> GenerateAttempts(List<string> calls, int seed)
    {
        string[] stages = ["approval", "recorded", "0.2", "0.5", "0.8", "1.2", "1.6", "2.5"];
        var random = new Random(seed);
        return calls.ConvertAll(call => $"attempt {call} {(random.Next(2) == 0 ? "KILL" : "TERM")} {stages[random.Next(stages.Length)]}");
    }

    /// <summary>Returns quoted calls. Each kind occurs once before any occurs again.</summary>
    internal static (List<string> Calls, int Seed) GenerateCalls(string[] kinds)
    {
        var setting = Environment.GetEnvironmentVariable("CAVRA_WRAP_CALLS") ?? $"{kinds.Length * (NightlyRun.IsActive ? 3 : 1)}:1";
        var numbers = Array.ConvertAll(setting.Split(':'), part => int.Parse(part, CultureInfo.InvariantCulture));
        var random = new Random(numbers[1]);
        var calls = Enumerable.Range(0, numbers[0]).Select(index => kinds[index % kinds.Length].Trim().Replace("#", $"{random.Next(2, 5)}", StringComparison.Ordinal))
            .Select(Wire.ShellQuoting.QuoteAlways).ToArray();
        random.Shuffle(calls);
        return ([.. calls], numbers[1]);
    }
}
