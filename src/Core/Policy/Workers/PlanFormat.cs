using System.Security.Cryptography;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Policy.Workers;

/// <summary>
/// Names how this build computes what a worker checks before it runs a step. Builds that compute it differently refuse each other's steps, so a
/// worker says its format when it registers (<see cref="Label"/>) and gets no work from an orchestrator of another. The name is computed and not
/// counted: nobody can forget to raise it.
/// </summary>
public static class PlanFormat
{
    /// <summary>The label of a registration: every release takes labels.</summary>
    public const string Label = "plan_format";

    // All releases that did not say their format called themselves so.
    private const string UnnamedVersion = "0.1.0";

    // The last of them computed this. They are known by their label for waiting sessions, which those before them lack.
    private const string Unnamed = "d1d40b0dcc6cc3ea";

    /// <summary>This build's.</summary>
    public static string Current { get; } = Compute();

    /// <summary>
    /// Why a worker cannot run what this build plans; null when it can, or when it is no worker of this product and answers for itself.
    /// </summary>
    public static string? ProblemOf(AgentRegistration registration)
    {
        var format = registration.Labels.GetValueOrDefault(Label)
            ?? registration switch
            {
                { Version: not UnnamedVersion } => Current,
                _ when registration.Labels.ContainsKey(AgentRegistration.MaxWaitingLabel) => Unnamed,
                { Labels.IsEmpty: true, Sandbox.IsEmpty: false } => "",
                _ => Current,
            };
        return format == Current
            ? null
            : $"worker version {registration.Version} computes step digests differently from this server; install the same Cavra version on the "
                + "worker as on the server";
    }

    private static string Compute()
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
        var digest = StepDigest.Of(step, origin);
        var token = ApprovalBinding.Token(new TenantId("t"), new SessionId(1), new WorkerId("w"), step.Number, 1, digest, "r");
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{digest} {StepDigest.OfRollback(step, origin)} {token}")))[..16];
    }
}
