using Cavra.Actors.Digests;
using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Digests;

/// <summary>The runbook version and environment profile that a step belongs to. Included in the step's digest.</summary>
public sealed record StepOrigin(string RunbookId, int RunbookVersion, string RunbookDigest, EnvironmentProfile Profile)
{
    public static StepOrigin FromPlan(SessionPlan plan) => new(plan.RunbookId, plan.RunbookVersion, plan.RunbookDigest, plan.EnvironmentProfile);
}

/// <summary>
/// Computes a SHA-256 digest of exactly what a step will run and the rules that apply to it. The compiler, the session and the worker hash
/// the same fields, and changing any field changes the digest. <c>ApprovalBinding</c> adds the session and the attempt.
/// </summary>
public static class StepDigest
{
    private const string StepVersion = "cavra.step.v1";
    private const string RollbackVersion = "cavra.rollback.v1";
    private const string GateVersion = "cavra.gate.v1";

    /// <summary>Computes the digest of a step. The step's own digest fields, its retries and its gates are excluded.</summary>
    public static string ComputeForStep(PlannedStep step, StepOrigin origin)
    {
        using var digest = new DigestWriter(StepVersion);
        WriteCommonFields(digest, step, origin);
        WriteCommand(digest, step.Command, step.TimeoutSeconds);
        digest.WriteNumber(step.Expect.ExitCode).WriteString(step.Expect.StdoutMatches);
        digest
            .WriteBoolean(step.Critical)
            .WriteBoolean(step.Destructive)
            .WriteBoolean(step.Idempotent)
            .WriteBoolean(step.Irreversible)
            .WriteBoolean(step.RequiresRollback)
            .WriteNumber((int)step.OnFailure);
        digest.WriteBoolean(step.Rollback is not null);
        if (step.Rollback is { } rollback)
            WriteRollback(digest, rollback);
        return digest.ComputeDigest();
    }

    /// <summary>Computes the digest of the step's rollback, or returns null if the step has no rollback.</summary>
    public static string? ComputeForRollback(PlannedStep step, StepOrigin origin)
    {
        if (step.Rollback is not { } rollback)
            return null;
        using var digest = new DigestWriter(RollbackVersion);
        WriteCommonFields(digest, step, origin);
        WriteRollback(digest, rollback);
        if (step.Terminal is { } terminal)
            digest.WriteString("changes").WriteStrings(ShellStateFormatter.FormatForDigest(terminal.Changes));
        return digest.ComputeDigest();
    }

    /// <summary>Computes the digest of an approval gate from the numbers and digests of the steps that it covers, in order.</summary>
    public static string ComputeForGate(IReadOnlyCollection<PlannedStep> coveredSteps)
    {
        using var digest = new DigestWriter(GateVersion);
        return digest.WriteList(coveredSteps, s => digest.WriteNumber(s.Number).WriteString(s.Digest)).ComputeDigest();
    }

    /// <summary>
    /// Writes the fields that a step and its rollback share: the origin, the sandbox and every resource that they may access.
    /// </summary>
    private static void WriteCommonFields(DigestWriter digest, PlannedStep step, StepOrigin origin)
    {
        digest.WriteString(origin.RunbookId).WriteNumber(origin.RunbookVersion).WriteString(origin.RunbookDigest).WriteNumber((int)origin.Profile);
        digest.WriteString(step.Decision.Revision).WriteString(step.SandboxProfile);
        digest.WriteNumber(step.Number).WriteString(step.Template?.Name ?? step.Name).WriteNumber((int)step.Phase).WriteNumber((int)step.BlastRadius)
            .WriteString(step.WorkingDirectory);
        digest.WriteList(step.Credentials, c => digest.WriteString(c.Id).WriteString(c.Env).WriteNumber(c.TtlSeconds));
        // Write nothing for a step without path variables, so that stored digests stay valid.
        if (step.Credentials.Any(c => c.PathEnv is not null))
            digest.WriteString("credential-paths").WriteList(step.Credentials, c => digest.WriteString(c.PathEnv));
        if (step.Credentials.Any(c => c.SealedValue is not null))
            digest.WriteString("secret-inputs").WriteList(step.Credentials, c => digest.WriteString(c.SealedValue));
        digest.WriteStrings(step.Writable).WriteStrings(step.Network).WriteStrings(step.Targets);
        digest.WriteNumber(step.ActionBudget?.PerSeconds).WriteNumber(step.ActionBudget?.Max);
        WriteConnector(digest, step);
        if (step.Database is { } database)
            WriteHost(digest, database.Jump);
        // Write nothing for a step without files, so that stored digests stay valid.
        if (!step.Files.IsDefaultOrEmpty)
            digest.WriteString("files")
                .WriteList(step.Files, file => digest.WriteString(file.Input).WriteString(file.Name).WriteNumber(file.Size).WriteString(file.Sha256));
        if (step.Preview is not null && !step.Values.IsDefaultOrEmpty)
            WriteValues(digest.WriteString("seen"), step.Values);
        if (!step.HostValues.IsDefault)
            digest.WriteString("values").WriteList(step.HostValues, host => WriteValues(digest.WriteString(host.Host), host.Values));
        PlannedStepFields.WriteToDigest(digest, step);
    }

    /// <summary>
    /// Writes the connector, rollout and hosts. Writes nothing for a step without a connector, so that stored digests stay valid.
    /// </summary>
    private static void WriteConnector(DigestWriter digest, PlannedStep step)
    {
        if (step.Connector is null)
            return;
        digest.WriteString(step.Connector).WriteStrings(step.Services.IsDefault ? [] : step.Services);
        digest.WriteNumber(step.Rollout?.AtOnce).WriteNumber(step.Rollout?.StopAfter).WriteNumber(step.Rollout?.Canary);
        digest.WriteList(step.AllHosts, host => WriteHost(digest, host));
        // Write nothing for a step that does not switch user, so that stored digests stay valid.
        if (StepConnectorRegistry.GetForStep(step).GetEffectiveUser(step.Become ?? step.Rollback?.Become) is not null)
            digest.WriteString("become").WriteString(step.Become).WriteString(step.Rollback?.Become)
                .WriteList(step.AllHosts, host => digest.WriteNumber((int)host.BecomeMethod).WriteString(host.BecomeCredential));
    }

    private static void WriteHost(DigestWriter digest, PlannedHost? host)
    {
        digest.WriteBoolean(host is not null);
        if (host is null)
            return;
        digest.WriteString(host.Name).WriteString(host.Address).WriteNumber(host.Port).WriteString(host.User).WriteString(host.KeyCredential)
            .WriteStrings(host.HostKeys);
        // Write nothing for a host that uses a stored key, so that stored digests stay valid.
        if (host.Certificate)
            digest.WriteString("certificate").WriteString(host.LoginFrom);
        foreach (var option in HostFieldDefinitions.SshOptions)
        {
            if (option.FormatPlanned(host) is { } value)
                digest.WriteString(option.DigestTag).WriteString(value);
        }

        if (host.LoginProfile)
            digest.WriteString("login-profile");
        if (host.Labels is not null)
            digest.WriteString("labels").WriteList(host.Labels, label => digest.WriteString(label.Key).WriteString(label.Value));
        WriteHost(digest, host.Jump);
    }

    private static void WriteValues(DigestWriter digest, ImmutableArray<NamedValue> values) =>
        digest.WriteList(values, v => digest.WriteString(v.Name).WriteString(v.Value));

    private static void WriteCommand(DigestWriter digest, StepCommand command, int timeoutSeconds) =>
        digest.WriteBoolean(command.Shell).WriteStrings(command.Argv).WriteNumber(timeoutSeconds);

    private static void WriteRollback(DigestWriter digest, RollbackAction rollback)
    {
        WriteCommand(digest, rollback.Command, rollback.TimeoutSeconds);
        digest.WriteStrings(rollback.Conditions);
        // Write nothing for a rollback command, so that stored digests stay valid.
        if (rollback.Automatic)
            digest.WriteString("automatic");
    }
}
