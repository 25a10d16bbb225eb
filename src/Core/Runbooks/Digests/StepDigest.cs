using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Digests;

/// <summary>The runbook version and environment profile that a step belongs to. Included in the step's digest.</summary>
public sealed record StepOrigin(string RunbookId, int RunbookVersion, string RunbookDigest, EnvironmentProfile Profile)
{
    public static StepOrigin Of(SessionPlan plan) => new(plan.RunbookId, plan.RunbookVersion, plan.RunbookDigest, plan.EnvironmentProfile);
}

/// <summary>
/// Computes a SHA-256 digest of exactly what a step will run and the rules that apply to it. The compiler, the session and the worker hash
/// the same fields, and changing any field changes the digest. <see cref="ApprovalBinding"/> adds the session and the attempt.
/// </summary>
public static class StepDigest
{
    private const string StepVersion = "cavra.step.v1";
    private const string RollbackVersion = "cavra.rollback.v1";
    private const string GateVersion = "cavra.gate.v1";

    /// <summary>Computes the digest of a step. The step's own digest fields, its retries and its gates are excluded.</summary>
    public static string Of(PlannedStep step, StepOrigin origin)
    {
        using var digest = new DigestWriter(StepVersion);
        WriteFrame(digest, step, origin);
        WriteCommand(digest, step.Command, step.TimeoutSeconds);
        digest.Number(step.Expect.ExitCode).Text(step.Expect.StdoutMatches);
        digest
            .Flag(step.Critical)
            .Flag(step.Destructive)
            .Flag(step.Idempotent)
            .Flag(step.Irreversible)
            .Flag(step.RequiresRollback)
            .Number((int)step.OnFailure);
        digest.Flag(step.Rollback is not null);
        if (step.Rollback is { } rollback)
            WriteRollback(digest, rollback);
        return digest.Finish();
    }

    /// <summary>Computes the digest of the step's rollback, or returns null if the step has no rollback.</summary>
    public static string? OfRollback(PlannedStep step, StepOrigin origin)
    {
        if (step.Rollback is not { } rollback)
            return null;
        using var digest = new DigestWriter(RollbackVersion);
        WriteFrame(digest, step, origin);
        WriteRollback(digest, rollback);
        return digest.Finish();
    }

    /// <summary>Computes the digest of an approval gate from the numbers and digests of the steps that it covers, in order.</summary>
    public static string OfGate(IReadOnlyCollection<PlannedStep> covered)
    {
        using var digest = new DigestWriter(GateVersion);
        return digest.List(covered, s => digest.Number(s.Number).Text(s.Digest)).Finish();
    }

    /// <summary>
    /// Writes the fields that a step and its rollback share: the origin, the sandbox and every resource that they may access.
    /// </summary>
    private static void WriteFrame(DigestWriter digest, PlannedStep step, StepOrigin origin)
    {
        digest.Text(origin.RunbookId).Number(origin.RunbookVersion).Text(origin.RunbookDigest).Number((int)origin.Profile);
        digest.Text(step.Decision.Revision).Text(step.SandboxProfile);
        digest.Number(step.Number).Text(step.Template?.Name ?? step.Name).Number((int)step.Phase).Number((int)step.BlastRadius)
            .Text(step.WorkingDirectory);
        digest.List(step.Credentials, c => digest.Text(c.Id).Text(c.Env).Number(c.TtlSeconds));
        digest.Texts(step.Writable).Texts(step.Network).Texts(step.Targets);
        digest.Number(step.ActionBudget?.PerSeconds).Number(step.ActionBudget?.Max);
        WriteConnector(digest, step);
        // Write nothing for a step without files, so its digest matches the one from earlier releases.
        if (!step.Files.IsDefaultOrEmpty)
            digest.Text("files").List(step.Files, file => digest.Text(file.Input).Text(file.Name).Number(file.Size).Text(file.Sha256));
        if (step.Preview is not null && !step.Values.IsDefaultOrEmpty)
            WriteValues(digest.Text("seen"), step.Values);
        if (!step.HostValues.IsDefault)
            digest.Text("values").List(step.HostValues, host => WriteValues(digest.Text(host.Host), host.Values));
        PlannedFields.Write(digest, step);
    }

    /// <summary>
    /// Writes the connector, rollout and hosts. Writes nothing for a step without a connector, so its digest matches the one from releases
    /// that predate connectors.
    /// </summary>
    private static void WriteConnector(DigestWriter digest, PlannedStep step)
    {
        if (step.Connector is null)
            return;
        digest.Text(step.Connector).Texts(step.Services.IsDefault ? [] : step.Services);
        digest.Number(step.Rollout?.AtOnce).Number(step.Rollout?.StopAfter).Number(step.Rollout?.Canary);
        digest.List(step.Hosts.IsDefault ? [] : step.Hosts, host => WriteHost(digest, host));
        // Write nothing for a step that does not switch user, so its digest matches the one from earlier releases.
        if (StepConnectorTable.Of(step).AccountOf(step.Become ?? step.Rollback?.Become) is not null)
            digest.Text("become").Text(step.Become).Text(step.Rollback?.Become)
                .List(step.Hosts.IsDefault ? [] : step.Hosts, host => digest.Number((int)host.BecomeMethod).Text(host.BecomeCredential));
    }

    private static void WriteHost(DigestWriter digest, PlannedHost? host)
    {
        digest.Flag(host is not null);
        if (host is null)
            return;
        digest.Text(host.Name).Text(host.Address).Number(host.Port).Text(host.User).Text(host.KeyCredential).Texts(host.HostKeys);
        // Write nothing for a host that uses a stored key, so the digest matches the one from earlier releases.
        if (host.Certificate)
            digest.Text("certificate").Text(host.LoginFrom);
        if (host.Labels is not null)
            digest.Text("labels").List(host.Labels, label => digest.Text(label.Key).Text(label.Value));
        WriteHost(digest, host.Jump);
    }

    private static void WriteValues(DigestWriter digest, ImmutableArray<NamedValue> values) =>
        digest.List(values, v => digest.Text(v.Name).Text(v.Value));

    private static void WriteCommand(DigestWriter digest, StepCommand command, int timeoutSeconds) =>
        digest.Flag(command.Shell).Texts(command.Argv).Number(timeoutSeconds);

    private static void WriteRollback(DigestWriter digest, RollbackAction rollback)
    {
        WriteCommand(digest, rollback.Command, rollback.TimeoutSeconds);
        digest.Texts(rollback.Conditions);
    }
}
