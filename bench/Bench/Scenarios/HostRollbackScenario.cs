namespace Cavra.Actors.Bench.Scenarios;

/// <summary>The <c>host-rollback</c> scenario: edits one file on 100 hosts, with an automatic rollback and with two written ones.</summary>
internal sealed class HostRollbackScenario : IScenario
{
    private const int HostCount = 100;
    private const double MaxRatio = 1.3;
    private const string Edit = "command: [sed, -i, y/12/21/, /data/app.conf]";

    public string Name => "host-rollback";

    public string? MissingPrerequisite => BenchPrerequisites.MissingForSshHosts;

    public Task RunAsync(BenchContext context, CancellationToken cancellationToken) => BenchFleet.UseAsync(async fleet =>
    {
        await fleet.RunOnMachineAsync("seq 500 | tee /data/app.conf > /data/app.conf.before");
        FleetWorkload automatic = new(HostCount) { StepFields = $"{Edit}, rollback: auto" };
        FleetWorkload inverse = new(HostCount) { StepFields = $"{Edit}, rollback: {{{Edit}}}" };
        FleetWorkload backup = new(HostCount)
        {
            SetupStepFields = "command: [cp, -p, /data/app.conf, /data/app.conf.before]",
            StepFields = $"{Edit}, rollback: {{command: [cp, -p, /data/app.conf.before, /data/app.conf]}}",
        };
        var times = await fleet.CompareAsync([automatic, backup, inverse], cancellationToken);
        foreach (var (time, label) in times.Zip(["rollback: auto", "a backup step", "an inverse command"]))
            context.AddMeasurement(Name, $"one edit on 100 hosts with {label}", time.TotalSeconds, "s");
        var ratio = times[0] / times[1];
        context.AddMeasurement(Name, "time over a written rollback with a backup step", ratio, "x", $"<= {MaxRatio}", ratio <= MaxRatio);
        context.AddMeasurement(Name, "time over an inverse command, which saves nothing", times[0] / times[2], "x");
    }, cancellationToken);
}
