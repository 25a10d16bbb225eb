using System.CommandLine;
using Cavra.Actors.Bench.Report;
using Cavra.Actors.Bench.Scenarios;
using Cavra.Actors.Runbooks.Model;

IScenario[] all = [new ThreeStepRuns(), new SandboxedSteps(), new LiveEvents(), new Memory(), new RedactedOutput()];

// Requires root and takes minutes, so it runs only when requested by name.
IScenario[] fleets = [new Fleet()];
IScenario[] peers = [new Peers()];

// These scenarios take minutes and one needs a C compiler, so they run only when requested by name.
IScenario[] clusters =
[
    new ClusterRuns(), new SiloFailover(), new StreamFailover(), new RestartWithLiveSessions(), new Years(), new Trials(), new Client(), new AtRest(),
];

var known = string.Join(", ", all.Concat(peers).Concat(fleets).Concat(clusters).Select(s => s.Name));
var only = new Option<string[]>("--only") { Description = "scenarios to run: " + known, AllowMultipleArgumentsPerToken = true };
var json = new Option<string?>("--json") { Description = "also write the numbers to this file" };
var seconds = new Option<double>("--seconds") { Description = "length of one measured run", DefaultValueFactory = _ => 5 };
var soak = new Option<string?>("--soak")
{
    Description =
        "instead of all else hold 200 live sessions and the heartbeats of 1,000 workers for so long, e.g. 10m, and report the slope of the memory",
};
var withPeers = new Option<bool>("--peers") { Description = "also install Restate and DBOS from npm and run the same unit on them" };
var beside = new Option<string?>("--beside")
{
    Description = "instead of all else compare with the build in this checkout, by turns on this machine: what it gives over what that one gives",
};
var root = new RootCommand("Measures this build on this machine, as ratios against a peer or a limit in the same run.")
{
    only,
    json,
    seconds,
    withPeers,
    soak,
    beside,
};
root.SetAction(
    async (arguments, cancellation) =>
    {
        var length = TimeSpan.Zero;
        if (arguments.GetValue(soak) is { } text && !DurationFormat.TryParse(text, out length))
        {
            await Console.Error.WriteLineAsync($"bench: --soak {text}: not a duration such as 90s or 10m");
            return 2;
        }

        var context = new BenchContext { Duration = length > TimeSpan.Zero ? length : TimeSpan.FromSeconds(arguments.GetValue(seconds)) };
        var names = arguments.GetValue(only) ?? [];
        IScenario[] offered =
            names.Length > 0 ? [.. all, .. peers, .. fleets, .. clusters]
            : arguments.GetValue(withPeers) ? [.. all, .. peers]
            : all;
        if (length > TimeSpan.Zero)
            offered = [new Soak()];
        else if (arguments.GetValue(beside) is { } checkout)
            offered = [new Beside(checkout)];
        var wanted = names.Length > 0 && offered.Length > 1 ? offered.Where(s => names.Contains(s.Name)).ToArray() : offered;
        if (wanted.Length == 0)
        {
            await Console.Error.WriteLineAsync("bench: no such scenario; --help lists them");
            return 2;
        }

        var failed = 0;
        foreach (var scenario in wanted)
        {
            await Console.Error.WriteLineAsync($"bench: {scenario.Name} ...");
            try
            {
                await scenario.Run(context, cancellation);
            }
            catch (Exception e) when (!cancellation.IsCancellationRequested)
            {
                // Continue, so that one failed scenario does not discard the results of the others.
                failed++;
                await Console.Error.WriteLineAsync($"bench: {scenario.Name} failed: {e.Message}");
            }
        }

        ReportWriter.Table(context.Results);
        if (arguments.GetValue(json) is { } path)
            ReportWriter.File(path, context.Results);
        return failed == 0 ? 0 : 1;
    }
);
var fleet = new Command("fleet", "Measures steps on 1,000 hosts against plain ssh and Ansible; the same as --only fleet.") { json };
fleet.SetAction(
    (arguments, cancellation) =>
    {
        string[] same = arguments.GetValue(json) is { } path ? ["--only", "fleet", "--json", path] : ["--only", "fleet"];
        return root.Parse(same).InvokeAsync(cancellationToken: cancellation);
    }
);
root.Add(fleet);

// The default of two seconds is too short to stop an installation and would leave its processes running.
return await root.Parse(args).InvokeAsync(new InvocationConfiguration { ProcessTerminationTimeout = null });
