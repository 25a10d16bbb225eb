using System.Security.Cryptography;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Policy.Workers;

/// <summary>
/// Identifies how this build computes the digests and tokens that a worker verifies before running a step. Builds with different formats
/// reject each other's steps, so a worker reports its format at registration (<see cref="Label"/>) and gets no work from a server with
/// another format. The identifier is a computed hash, so it never needs a manual version bump.
/// </summary>
public static class PlanFormatVersion
{
    /// <summary>The registration label that carries the format. A label is used because every release accepts labels.</summary>
    public const string Label = "plan_format";

    // The version reported by all releases that predate the format label.
    private const string LegacyVersion = "0.1.0";

    // The format of the last releases without the format label. Unlike older releases, they send the label for waiting sessions.
    private const string LastLegacyFormat = "d1d40b0dcc6cc3ea";

    /// <summary>The plan format of this build.</summary>
    public static string Current { get; } = ComputeFormatHash();

    /// <summary>
    /// Returns the reason why a worker cannot run this build's plans. Returns null if it can, or if it is a third-party worker, which is
    /// responsible for its own compatibility.
    /// </summary>
    public static string? FindIncompatibility(AgentRegistration registration)
    {
        var format = registration.Labels.GetValueOrDefault(Label)
            ?? registration switch
            {
                { Version: not LegacyVersion } => Current,
                _ when registration.Labels.ContainsKey(AgentRegistration.MaxWaitingLabel) => LastLegacyFormat,
                { Labels.IsEmpty: true, Sandbox.IsEmpty: false } => "",
                _ => Current,
            };
        return format == Current
            ? null
            : $"worker version {registration.Version} computes step digests differently from this server; install the same Cavra version on the "
                + "worker as on the server";
    }

    private static string ComputeFormatHash()
    {
        var step = new PlannedStep
        {
            Number = 2,
            Name = "probe",
            Phase = StepPhase.Main,
            Command = new StepCommand { Argv = ["/bin/echo", "a b"] },
            TimeoutSeconds = 7,
            Credentials = [],
            Writable = ["/srv/probe"],
            Network = ["db:5432"],
            Targets = ["host:db"],
            SandboxProfile = "dev-flex",
            Rollback = new RollbackAction(new StepCommand { Argv = ["true"], Shell = true }, 60, ["failure"]),
            Decision = new PolicyDecision { Verdict = Verdict.Allow, Reason = "probe", Revision = "r" },
            Digest = "",
        };
        var origin = new StepOrigin("rb-probe", 3, "digest", EnvironmentProfile.DevFlex);
        var digest = StepDigest.ComputeForStep(step, origin);
        var token = ApprovalBinding.ComputeToken(new TenantId("t"), new SessionId(1), new WorkerId("w"), step.Number, 1, digest, "r");
        return Convert.ToHexStringLower(
            SHA256.HashData(Encoding.UTF8.GetBytes($"{digest} {StepDigest.ComputeForRollback(step, origin)} {token}")))[..16];
    }
}
