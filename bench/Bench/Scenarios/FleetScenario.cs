namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// The <c>fleet</c> scenario: compares one command on 1,000 hosts with <c>ssh</c> under <c>xargs</c>. Both use OpenSSH's default key
/// exchange. Set <c>BENCH_FLEET_HOSTS</c> to use fewer hosts while profiling.
/// </summary>
internal sealed class FleetScenario : IScenario
{
    private const int DefaultHostCount = 1000;
    private const double MaxRatio = 1.2;

    public string Name => "fleet";

    public string? MissingPrerequisite => BenchPrerequisites.MissingForSshHosts;

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        var programs = context.Package is null ? null : await PackagedPrograms.UnpackAsync(context.Package, cancellationToken);
        await BenchFleet.UseAsync(fleet => MeasureAsync(context, fleet, cancellationToken), cancellationToken, programs);
    }

    private async Task MeasureAsync(BenchContext context, BenchFleet fleet, CancellationToken cancellationToken)
    {
        var setting = Environment.GetEnvironmentVariable("BENCH_FLEET_HOSTS");
        var hosts = setting is null ? DefaultHostCount : int.Parse(setting, CultureInfo.InvariantCulture);
        var (cavra, ssh) = await fleet.CompareWithSshAsync(new FleetWorkload(hosts), cancellationToken);
        var label = $"one command on {hosts:N0} hosts";
        context.AddMeasurement(Name, label, cavra.TotalSeconds, "s");
        context.AddMeasurement(Name, $"{label}, xargs ssh", ssh.TotalSeconds, "s");
        context.AddMeasurement(Name, $"{label}, time over xargs ssh", cavra / ssh, "x", $"<= {MaxRatio}", cavra / ssh <= MaxRatio);
    }
}
