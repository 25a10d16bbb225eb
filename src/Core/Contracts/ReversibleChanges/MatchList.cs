using System.Text.Json.Serialization;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Sessions;

/// <summary>How a command is held to its approved list.</summary>
[JsonConverter(typeof(SnakeCaseEnumConverter<MatchEnforcement>))]
public enum MatchEnforcement
{
    /// <summary>The command may affect other entries.</summary>
    Estimate,

    /// <summary>The command starts only if the list is unchanged.</summary>
    Compared,

    /// <summary>The command affects only listed entries.</summary>
    Limited,
}

/// <summary>A file, process or package that a command matches.</summary>
/// <param name="Name">The path or command line, with secrets masked. Backslashes and unprintable bytes are escaped.</param>
/// <param name="Bytes">The size of a file. Otherwise 0.</param>
/// <param name="Detail">A file's mode, owner and modification time, or a process's ID, user, unit and start time.</param>
/// <param name="Key">Identifies the entry on its host.</param>
public sealed record MatchEntry(string Name, long Bytes, string Detail, string Key);

/// <summary>What one program in a command matches on one host.</summary>
/// <param name="Call">The program's position among those that have a list, from 0.</param>
/// <param name="Summary">The action, totals and enforcement in one line.</param>
/// <param name="Enforcement">How the command is held to the list.</param>
/// <param name="Count">The number of matches on all pages.</param>
/// <param name="Bytes">Their total size.</param>
/// <param name="Notes">What else approvers should know.</param>
/// <param name="Entries">The sample, or the entries on this page.</param>
public sealed record MatchList(
    int Call, string Summary, MatchEnforcement Enforcement, long Count, long Bytes, ImmutableArray<string> Notes, ImmutableArray<MatchEntry> Entries)
{
    /// <summary>A longer list is cut off, and is only an estimate.</summary>
    public const int MaxEntries = 200_000;

    /// <summary>A hash of what must stay the same until the step runs. Omitted unless the list is compared.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Fingerprint { get; init; }
}

/// <summary>What a step matches on its hosts.</summary>
/// <param name="Hosts">The samples of the first hosts, or the requested page of one host.</param>
/// <param name="OtherHosts">The hosts that must be requested by name.</param>
public sealed record StepMatches(ImmutableArray<MatchPage> Hosts, ImmutableArray<string> OtherHosts);
