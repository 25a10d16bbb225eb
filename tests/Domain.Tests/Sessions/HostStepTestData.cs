using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Tests.Sessions;

/// <summary>Builds steps that target hosts, and the per-host progress that a worker reports.</summary>
internal static class HostStepTestData
{
    public static void ReportHostProgress(SessionScenario play, long seq, params (string Host, StepState State, StepOutcome? Outcome)[] hosts)
    {
        ImmutableArray<HostProgress> progress = [.. hosts.Select(h => new HostProgress { Host = h.Host, State = h.State, Outcome = h.Outcome })];
        play.ReportFrame(play.CreateOutput(seq, "", "hosts") with { Hosts = progress }).ShouldBeOfType<SessionDecision.Accepted>();
    }

    public static PlannedStep WithThreeHosts(PlannedStep step) =>
        step with
        {
            Connector = "ssh",
            Hosts =
            [
                .. Enumerable
                    .Range(1, 3)
                    .Select(n => new PlannedHost
                    {
                        Name = $"web-{n}",
                        Address = $"10.0.0.{n}",
                        User = "deploy",
                        KeyCredential = "key",
                        HostKeys = [],
                    }),
            ],
            Rollout = new Rollout(1, 1, 0),
        };
}
