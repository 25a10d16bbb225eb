using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>Defines the step field <c>guard</c>.</summary>
internal static class GuardField
{
    public const string Name = "guard";

    private static readonly UnionShape Shape = new(
        "Whether each host rolls the step back by itself unless a new login confirms it: true, or a mapping with a timeout.",
        new BooleanShape("Guards the step for one minute."),
        new ObjectShape("A lockout guard.", new FieldShape("timeout", new DurationShape(
            "The time from the end of the command until the host rolls it back.", TimeSpan.FromSeconds(10), TimeSpan.FromMinutes(10)), true)));

    public static StepField Definition { get; } = new(Name, Shape, (step, reader) => step.Guard = Read(reader), Write)
    {
        GetValues = step => [.. FormatForDigest(step.Guard)],
        GetDisplayValues = step => step.Guard is { } guard ? [.. Describe(step, guard)] : [],
        GetDigestValues = step => [.. FormatForDigest(step.Guard)],
        IsInDigest = true,
    };

    /// <summary>Returns why the step cannot have the guard that it asks for, or null.</summary>
    public static string? FindProblem(RunbookStep step) => step switch
    {
        { Guard: null } => null,
        _ when step.Connector != StepConnectorRegistry.DefaultWithHosts || step.Ask is not null => "A guard needs a command on SSH hosts.",
        { Rollback: null or { Ask: not null } } => "A guard needs a rollback that the host can run.",
        { Rollback.Conditions: ["manual"] } => "A guard runs the rollback unasked, so its conditions must include 'failure'.",
        _ => null,
    };

    private static PlannedGuard? Read(RawMapReader step)
    {
        if (step.GetMap(Name)?.GetDuration("timeout") is { } timeout)
            return new((int)timeout.TotalSeconds);
        return step.GetBoolean(Name) ? new(PlannedGuard.DefaultTimeoutSeconds) : null;
    }

    private static void Write(NormalFormWriter json, RunbookStep step)
    {
        if (step.Guard is { } guard)
            json.WriteObject(Name, guard.TimeoutSeconds, static (inner, seconds) => inner.WriteDuration("timeout", TimeSpan.FromSeconds(seconds)));
    }

    private static IEnumerable<string> FormatForDigest(PlannedGuard? guard)
    {
        if (guard is null)
            yield break;
        yield return FormattableString.Invariant($"{guard.TimeoutSeconds} {guard.Activation}");
        if (guard.IsOptional)
            yield return "optional";
        if (guard.IgnoresExitCode)
            yield return "ignores exit code";
        if (guard.Unit is { } unit)
            yield return FormattableString.Invariant($"unit {unit.FirstStep} {unit.LastStep} {unit.HoldSeconds}");
    }

    private static IEnumerable<string> Describe(PlannedStep step, PlannedGuard guard)
    {
        if (guard.Activation is { } verb)
            yield return $"Cavra then {verb}s sshd, or restarts its socket, because a login can test only a loaded configuration.";
        if (AccessFiles.LoadsOwnSettings(step))
            yield return "If systemd listens for sshd, Cavra then restarts its socket.";
        if (guard is { IsHeld: true, Unit: { } unit })
        {
            yield return FormattableString.Invariant(
                $"Guarded together with later changes. The host rolls this back unless the next of them starts within {unit.HoldSeconds} s.");
            yield break;
        }

        var action = guard.Unit is null ? "rolls this back" : "rolls back all changes under this guard";
        yield return FormattableString.Invariant($"The host {action} unless Cavra can log in and become root within {guard.TimeoutSeconds} s.");
        if (guard.IsOptional)
            yield return "It runs unguarded on a host without systemd or root access, and where it cannot be undone.";
        yield return DescribeLimits(step);
    }

    private static string DescribeLimits(PlannedStep step) => step switch
    {
        { Rollback.Automatic: true, Guard.Unit: null, HostChange: { } change } when !change.Items.Any(item => item.IsChangedPath) =>
            "This step changes no file, so the guard cannot roll back an earlier edit.",
        { Rollback.Automatic: false } =>
            "Only Cavra's login is checked, with the settings that the command loads. "
            + "Losing the worker also rolls it back, which restores any access that it revokes.",
        _ => "Only Cavra's login is checked. Losing the worker also rolls it back, which restores any access that it revokes.",
    };
}
