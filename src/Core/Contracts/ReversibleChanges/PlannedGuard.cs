using System.Text.Json.Serialization;

namespace Cavra.Actors.Sessions;

/// <summary>A lockout guard: each host performs the step's rollback by itself, unless the worker confirms the change through a new login.</summary>
/// <param name="TimeoutSeconds">Seconds from the end of the command until the host reverts.</param>
[GenerateSerializer, Alias("cavra.planned-guard"), Immutable]
public sealed record PlannedGuard(int TimeoutSeconds)
{
    public const string Capability = "lockout-guard";

    public const int DefaultTimeoutSeconds = 60;

    /// <summary>How the guard makes sshd read its changed files: <c>reload</c> or <c>restart</c>. Null if that is not needed.</summary>
    [Id(1), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Activation { get; init; }
}
