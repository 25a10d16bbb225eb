using System.CommandLine;
using Cavra.Actors.Bench.Features;
using Cavra.Actors.Bench.Report;
using Cavra.Actors.Bench.Scenarios;
using Cavra.Actors.Runbooks.Reading;

IScenario[] defaults =
[
    new ThreeStepSessionScenario(), new SandboxOverheadScenario(), new LiveEventsScenario(), new MemoryUsageScenario(),
    new RedactionThroughputScenario(), new QuietServerScenario(), new FleetScenario(), new HostRollbackScenario(), new LargeRunScenario(),
    new RowLockScenario(), new ResponseSizeScenario(), new EvidenceExportScenario(), new MatchPreviewScenario(),
    new DistantHostScenario(),
];
IScenario[] peers = [new PeerComparisonScenario()];

// These scenarios run only when requested by name.
IScenario[] optional =
[
    new FleetComparisonScenario(), new TenantGrainsScenario(), new ClusterThroughputScenario(), new SiloFailoverScenario(),
    new StreamFailoverScenario(), new ServerRestartScenario(), new LargeHistoryScenario(), new PolicyTrialScenario(),
    new TeamAccessScenario(), new RunSearchScenario(), new ComposePreviewScenario(), new KubernetesPreviewScenario(),
    new IdleUsageScenario(), new KubernetesProxyScenario(), new PlaybookScenario(), new QueueScenario(), new LoopScenario(),
    new ProtectedEditScenario(),
];

var scenarioNames = string.Join(", ", defaults.Concat(peers).Concat(optional).Select(s => s.Name).Append(FeatureScenario.ScenarioName));
var only = new Option<string[]>("--only") { Description = "scenarios to run: " + scenarioNames, AllowMultipleArgumentsPerToken = true };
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
    Description = "only compare with another build, alternating: the engine for a checkout, or cavra do for a release archive",
};
var package = new Option<string?>("--package")
{
    Description = "release archive (.tar.gz), or the folder that it was unpacked to, for quiet, rest and --beside (default: build one), and for features and fleet",
};
var idle = new Option<string?>("--idle") { Description = "measure quiet again after this idle time, such as 10m, and report idle CPU" };
var root = new RootCommand("Measures this build on this machine, as ratios against a peer or a limit in the same run.")
{
    only,
    json,
    seconds,
    withPeers,
    soak,
    beside,
    package,
    idle,
};
foreach (var option in FeatureOptions.All)
    root.Add(option);
root.SetAction(
    async (arguments, cancellation) =>
    {
        var soakDuration = TimeSpan.Zero;
        if (arguments.GetValue(soak) is { } text && !DurationFormat.TryParse(text, out soakDuration))
        {
            await Console.Error.WriteLineAsync($"bench: --soak {text}: not a duration such as 90s or 10m");
            return 2;
        }

        var idleDuration = TimeSpan.Zero;
        if (arguments.GetValue(idle) is { } idleText && !DurationFormat.TryParse(idleText, out idleDuration))
        {
            await Console.Error.WriteLineAsync($"bench: --idle {idleText}: not a duration such as 90s or 10m");
            return 2;
        }

        var features = FeatureOptions.Read(arguments);
        if (features.Validate() is { } problem)
        {
            await Console.Error.WriteLineAsync($"bench: {problem}");
            return 2;
        }

        if (arguments.GetValue(FeatureOptions.List))
        {
            foreach (var row in features.Rows)
                Console.WriteLine(row.Name);
            return 0;
        }

        var context = new BenchContext
        {
            Duration = soakDuration > TimeSpan.Zero ? soakDuration : TimeSpan.FromSeconds(arguments.GetValue(seconds)),
            Package = arguments.GetValue(package),
            IdleDuration = idleDuration,
        };
        var names = arguments.GetValue(only) ?? [];
        if (features.Patterns.Length > 0)
            names = [.. names, FeatureScenario.ScenarioName];
        IScenario[] available =
            names.Length > 0 ? [.. defaults, .. peers, .. optional, new FeatureScenario(features)]
            : arguments.GetValue(withPeers) ? [.. defaults, .. peers]
            : defaults;
        if (soakDuration > TimeSpan.Zero)
            available = [new SoakScenario()];
        else if (arguments.GetValue(beside) is { } archive && PackagedPrograms.IsPackage(archive))
            available = [new CommandComparisonScenario(archive)];
        else if (arguments.GetValue(beside) is { } checkout)
            available = [new BuildComparisonScenario(checkout), new ChangeComparisonScenario(checkout)];
        var selected = names.Length > 0 && available.Length > 1 ? available.Where(s => names.Contains(s.Name)).ToArray() : available;
        if (selected.Length == 0)
        {
            await Console.Error.WriteLineAsync("bench: no such scenario; --help lists them");
            return 2;
        }

        var failed = 0;
        foreach (var scenario in selected)
        {
            if (scenario.MissingPrerequisite is { } missing)
            {
                if (names.Length > 0)
                    failed++;
                await Console.Error.WriteLineAsync($"bench: {scenario.Name} skipped: it requires {missing}");
                continue;
            }

            await Console.Error.WriteLineAsync($"bench: {scenario.Name} ...");
            try
            {
                await scenario.RunAsync(context, cancellation);
            }
            catch (Exception e) when (!cancellation.IsCancellationRequested)
            {
                // Continue, so that one failed scenario does not discard the results of the others.
                failed++;
                await Console.Error.WriteLineAsync($"bench: {scenario.Name} failed: {e.Message}");
            }
        }

        BenchReportWriter.PrintTable(context.Results);
        if (arguments.GetValue(json) is { } path)
            BenchReportWriter.WriteJsonFile(path, context.Results);
        return failed == 0 ? 0 : 1;
    }
);

// `fleet` is a shorthand rather than a subcommand, because a subcommand would take the name out of a list after --only.
string[] commandLine = args is ["fleet", .. var rest] ? ["--only", "fleet", "fleet-comparison", .. rest] : args;

// The default of two seconds is too short to stop an installation, and without a timeout, a signal would end the process immediately.
return await root.Parse(commandLine).InvokeAsync(new InvocationConfiguration { ProcessTerminationTimeout = TimeSpan.FromMinutes(2) });
