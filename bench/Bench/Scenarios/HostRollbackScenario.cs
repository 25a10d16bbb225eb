namespace Cavra.Actors.Bench.Scenarios;

/// <summary>The <c>host-rollback</c> scenario: edits one file on 100 hosts, with an automatic rollback and with a written one.</summary>
internal sealed class HostRollbackScenario : IScenario
{
    private const int HostCount = 100;
    private const double MaxRatio = 1.3;
    private const string Edit = "command: [sed, -i, y/12/21/, /data/app.conf]";

    public string Name => "host-rollback";

    public string? MissingPrerequisite => BenchPrerequisites.MissingForSshHosts;

    public Task RunAsync(BenchContext context, CancellationToken cancellationToken) => BenchFleet.UseAsync(async fleet =>
    {
        await fleet.RunOnMachineAsync("seq 500 > /data/app.conf");
        var (written, automatic) = await fleet.CompareAsync(
            new(HostCount) { StepFields = $"{Edit}, rollback: {{{Edit}}}" },
            new(HostCount) { StepFields = $"{Edit}, rollback: auto" },
            cancellationToken);
        var ratio = automatic / written;
        context.AddMeasurement(Name, "one edit on 100 hosts, rollback: auto", automatic.TotalSeconds, "s");
        context.AddMeasurement(Name, "one edit on 100 hosts, written rollback", written.TotalSeconds, "s");
        context.AddMeasurement(Name, "time over a written rollback", ratio, "x", $"<= {MaxRatio}", ratio <= MaxRatio);
    }, cancellationToken);
}
