using System.Text.Json.Serialization;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Wire;

/// <summary>The cause of a refusal, if the error code alone does not determine the next step.</summary>
/// <param name="Kind">A stable name, such as <c>wrong_environment</c>. Later releases may add kinds.</param>
[GenerateSerializer, Alias("cavra.refusal-cause"), Immutable]
public sealed record RefusalCause(string Kind)
{
    /// <summary>The targets, inputs or fields that the refusal is about.</summary>
    [Id(1)] public ImmutableArray<string> Names { get; init; } = [];

    /// <summary>The environments in which the request could succeed, or the one that lacks a credential's value.</summary>
    [Id(2)] public ImmutableArray<string> Environments { get; init; } = [];

    /// <summary>The closest known name.</summary>
    [Id(3), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Suggestion { get; init; }

    /// <summary>The environment profile that denied the command.</summary>
    [Id(4), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Profile { get; init; }

    /// <summary>A human-readable reason for rejecting a token.</summary>
    [Id(5), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Reason { get; init; }

    public static RefusalCause ForWrongEnvironment(string target, TargetEnvironment actual) =>
        new(CauseKinds.WrongEnvironment) { Names = [target], Environments = [actual.ToWireName()] };

    public static RefusalCause ForEnvironments(string kind, IEnumerable<TargetEnvironment> environments) =>
        new(kind) { Environments = [.. environments.Select(environment => environment.ToWireName())] };
}

/// <summary>The values of <see cref="RefusalCause.Kind"/>.</summary>
public static class CauseKinds
{
    /// <summary>Never sent. Clients use it for a refusal without a known cause.</summary>
    public const string Unknown = "unknown";

    /// <summary>The named target belongs to the listed environment.</summary>
    public const string WrongEnvironment = "wrong_environment";

    /// <summary>The named target is not in the inventory. There may be a suggestion.</summary>
    public const string UnknownTarget = "unknown_target";

    /// <summary>The request must use one of the listed environments.</summary>
    public const string EnvironmentChoice = "environment_choice";

    /// <summary>A credential has no value for the listed environment.</summary>
    public const string MissingCredentialValue = "missing_credential_value";

    /// <summary>The named inputs are missing, and all others are valid.</summary>
    public const string MissingInputs = "missing_inputs";

    /// <summary>The server does not know the named fields.</summary>
    public const string UnknownFields = "unknown_fields";

    /// <summary>The investigation is another user's personal one.</summary>
    public const string PersonalInvestigation = "personal_investigation";

    /// <summary>The ticket has no open investigation.</summary>
    public const string NoOpenInvestigation = "no_open_investigation";

    /// <summary>A development instance has no identity provider.</summary>
    public const string DevelopmentInstance = "development_instance";

    /// <summary>The token has expired.</summary>
    public const string TokenExpired = "token_expired";

    /// <summary>The token is invalid for the given reason.</summary>
    public const string TokenRejected = "token_rejected";

    /// <summary>A deny rule matched, which no allow-list entry overrides.</summary>
    public const string DenyRule = "deny_rule";

    /// <summary>The command connects to a host that the step's <c>network</c> lacks.</summary>
    public const string UndeclaredDestination = "undeclared_destination";

    /// <summary>The command switches users, but does not run on hosts.</summary>
    public const string SudoOnWorker = "sudo_on_worker";

    /// <summary>The given profile's allow-list lacks a program.</summary>
    public const string UnlistedProgram = "unlisted_program";

    /// <summary>The named selector matches no host in the run's environment.</summary>
    public const string UnmatchedSelector = "unmatched_selector";

    /// <summary>The named requirements deny all changes in the environment or at this time.</summary>
    public const string Freeze = "freeze";

    /// <summary>The named requirements deny the request, and at least one of them is not a freeze.</summary>
    public const string Requirement = "requirement";

    /// <summary>The access list does not allow the action. The names are the groups that may take it.</summary>
    public const string RestrictedToGroups = "restricted_to_groups";

    /// <summary>An inventory change would widen access. The names are the targets that were not saved.</summary>
    public const string WidensAccess = "widens_access";
}
