using Cavra.Actors.Testing.Facts;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// The <c>fleet-comparison</c> scenario: compares Cavra with <c>xargs ssh</c> and Ansible on 200 hosts, for one command, for three steps,
/// and for one command with a faster key exchange. Ansible is much slower, so it runs on half of the hosts and its time is doubled.
/// </summary>
internal sealed class FleetComparisonScenario : IScenario
{
    private const int HostCount = 200;

    public string Name => "fleet-comparison";

    public string? MissingPrerequisite => BenchPrerequisites.MissingForSshHosts;

    public Task RunAsync(BenchContext context, CancellationToken cancellationToken) => BenchFleet.UseAsync(async fleet =>
    {
        var hasAnsible = TestPrograms.FindInUsr("ansible-playbook") is not null;
        if (!hasAnsible)
            await Console.Error.WriteLineAsync($"bench: {Name}: skipping Ansible, which is not installed. Run 'apt-get install ansible-core'");
        (string Label, FleetWorkload Workload)[] rows =
        [
            ("one command with curve25519", new FleetWorkload(HostCount, KeyExchange: "curve25519-sha256")),
            ("one command", new FleetWorkload(HostCount)),
            ("three steps", new FleetWorkload(HostCount, Steps: 3)),
        ];
        foreach (var (label, workload) in rows)
        {
            var (cavra, ssh) = await fleet.CompareWithSshAsync(workload, cancellationToken);
            context.AddMeasurement(Name, $"{label}, hosts/s", HostCount / cavra.TotalSeconds, "1/s");
            context.AddMeasurement(Name, $"{label}, hosts/s of xargs ssh", HostCount / ssh.TotalSeconds, "1/s");
            context.AddMeasurement(Name, $"{label}, time over xargs ssh", cavra / ssh, "x");
            if (!hasAnsible || workload.KeyExchange is not null)
                continue;
            var ansible = await fleet.MeasureAnsibleAsync(workload with { Hosts = HostCount / 2 }, cancellationToken) * 2;
            context.AddMeasurement(Name, $"{label}, hosts/s of Ansible", HostCount / ansible.TotalSeconds, "1/s");
            context.AddMeasurement(Name, $"{label}, times as fast as Ansible", ansible / cavra, "x");
        }
    }, cancellationToken);
}
