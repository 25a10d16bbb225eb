using System.Text.Json.Serialization;

namespace Cavra.Actors.Sessions;

/// <summary>A lockout guard: each host performs the step's rollback by itself, unless the worker confirms the change through a new login.</summary>
/// <param name="TimeoutSeconds">Seconds from the end of the command until the host reverts.</param>
[GenerateSerializer, Alias("cavra.planned-guard"), Immutable]
public sealed record PlannedGuard(int TimeoutSeconds)
{
    public const int DefaultTimeoutSeconds = 60;

    /// <summary>How the guard makes sshd read its changed files: <c>reload</c> or <c>restart</c>. Null if that is not needed.</summary>
    [Id(1), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Activation { get; init; }

    /// <summary>Whether the step runs unguarded on a host that cannot start a guard.</summary>
    [Id(2), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool IsOptional { get; init; }

    /// <summary>Set if several steps share the guard.</summary>
    [Id(3), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public GuardUnit? Unit { get; init; }

    /// <summary>Whether a command that only exits with another code than 0 is kept too, if a new login works.</summary>
    [Id(980), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool IgnoresExitCode { get; init; }

    /// <summary>Whether the guard outlasts this step, and a later one confirms it.</summary>
    [JsonIgnore] public bool IsHeld => Unit is { HoldSeconds: > 0 };
}

/// <summary>Guarded steps that a host keeps or reverts together.</summary>
/// <param name="FirstStep">The step that starts the guard.</param>
/// <param name="LastStep">The step that confirms it.</param>
/// <param name="HoldSeconds">Seconds for which the host waits for the unit's next step. Zero for the last.</param>
[GenerateSerializer, Alias("cavra.guard-unit"), Immutable]
public sealed record GuardUnit(int FirstStep, int LastStep, int HoldSeconds);
