using System.Text.Json.Serialization;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Grants;

/// <summary>The runs that a standing approval covers.</summary>
[GenerateSerializer, Alias("cavra.granted-runs"), Immutable]
public sealed record GrantedRuns
{
    public const int MaxSeconds = 90 * 86_400;

    public const int MaxRunsPerPeriod = 100;

    public const int MaxVariants = 50;
    public const int MaxHostVariants = 500;

    /// <summary>The runbook's ID.</summary>
    [Id(0)] public required string RunbookId { get; init; }

    /// <summary>Identifies the runbook's content, including the runbooks and folders that it uses.</summary>
    [Id(1)] public required string RunbookDigest { get; init; }

    /// <summary>The profile of the runs.</summary>
    [Id(2)] public required EnvironmentProfile EnvironmentProfile { get; init; }

    /// <summary>Each allowed combination of inputs.</summary>
    [Id(3)] public required ImmutableArray<GrantVariant> Variants { get; init; }

    /// <summary>The approvers that the grant needs, which are enough for every step.</summary>
    [Id(4)] public required string Quorum { get; init; }

    /// <summary>The rules that asked for approval. A run for which another rule asks is not covered.</summary>
    [Id(5)] public required ImmutableArray<string> RuleIds { get; init; }

    /// <summary>The most runs within <c>per_seconds</c>.</summary>
    [Id(6)] public required int MaxRuns { get; init; }

    /// <summary>The sliding period of the rate limit.</summary>
    [Id(7)] public required int PerSeconds { get; init; }

    /// <summary>The requested lifetime, counted from the approval.</summary>
    [Id(8)] public required int Seconds { get; init; }

    /// <summary>The person who asked for the grant.</summary>
    [Id(9)] public required string RequestedBy { get; init; }

    /// <summary>The owner of the schedule, webhook or service account, who cannot approve the grant.</summary>
    [Id(10), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Owner { get; init; }

    /// <summary>Identifies the definition of the schedule or webhook.</summary>
    [Id(11), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? TriggerDigest { get; init; }

    /// <summary>The approved commands and hosts. Absent in a grant of release 1.0, which covers only its exact variants.</summary>
    [Id(560), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public GrantBounds? Bounds { get; init; }

    public static string FormatPeriod(int seconds) => seconds switch
    {
        _ when seconds % 86_400 == 0 => string.Create(CultureInfo.InvariantCulture, $"{seconds / 86_400}d"),
        _ when seconds % 3600 == 0 => string.Create(CultureInfo.InvariantCulture, $"{seconds / 3600}h"),
        _ when seconds % 60 == 0 => string.Create(CultureInfo.InvariantCulture, $"{seconds / 60}m"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{seconds}s"),
    };

    public string FormatLimit() => string.Create(CultureInfo.InvariantCulture, $"{MaxRuns} in {FormatPeriod(PerSeconds)}");
}

/// <summary>One allowed combination of inputs, and what it resolved to.</summary>
/// <param name="Inputs">The values by name. Other inputs have their defaults.</param>
/// <param name="InputsDigest">Identifies the values of all inputs.</param>
/// <param name="TargetsDigest">Identifies each step's targets, with their addresses and logins.</param>
/// <param name="CommandsDigest">Identifies each step's command and rollback.</param>
[GenerateSerializer, Alias("cavra.grant-variant"), Immutable]
public sealed record GrantVariant(GivenInputs Inputs, string InputsDigest, string TargetsDigest, string CommandsDigest);

/// <summary>The standing approval that was found for a run when it started.</summary>
/// <param name="GrantId">The grant's ID.</param>
/// <param name="Problem">Why it does not cover the run; null if it does, subject to its state and rate limit.</param>
[GenerateSerializer, Alias("cavra.grant-match"), Immutable]
public sealed record GrantMatch(string GrantId, string? Problem)
{
    /// <summary>Identifies the run's runbook as <see cref="GrantBounds.DefinitionDigest"/> does.</summary>
    [Id(560), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? DefinitionDigest { get; init; }

    /// <summary>The run's commands, if the grant lacks only their targets. Approvers can add them to it.</summary>
    [Id(561), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<GrantedCommands> Additions { get; init; }

    /// <summary>The selected hosts that the grant does not cover. Another run asks for them.</summary>
    [Id(562), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<string> DeferredHosts { get; init; }

    /// <summary>The run's targets as a covered run would use them, if its previews and saved copies need other logins.</summary>
    [Id(1400), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<GrantTarget> Targets { get; init; }
}

/// <summary>How a standing approval can spare a schedule or webhook its wait for approval.</summary>
[GenerateSerializer, Alias("cavra.grant-offer"), Immutable]
public sealed record GrantOffer
{
    /// <summary>The webhook's rule; null for a schedule.</summary>
    [Id(0)] public string? Rule { get; init; }

    /// <summary>The active grant that already covers its runs, or null.</summary>
    [Id(1)] public string? GrantId { get; init; }

    /// <summary>The inputs that an alert chooses freely. A request must list their allowed values.</summary>
    [Id(2)] public ImmutableArray<string> OpenInputs { get; init; } = [];

    /// <summary>Why no grant can cover its runs, or null.</summary>
    [Id(3)] public string? Problem { get; init; }

    /// <summary>The command that requests a grant; null if there is a grant or a problem.</summary>
    [Id(4)] public string? NextCommand { get; init; }

    /// <summary>The hosts that the grant does not cover, because they are new or suspended.</summary>
    [Id(560)] public ImmutableArray<string> UncoveredHosts { get => field.IsDefault ? [] : field; init; }
}
