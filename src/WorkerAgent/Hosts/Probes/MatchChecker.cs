using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Hosts.Probes;

/// <summary>Decides just before a step whether its approved lists still cover what the host has.</summary>
internal sealed class MatchChecker(PlannedProbe probe, ProbedCommand command, HostMatches approved)
{
    internal bool HasCheckedLists => approved.Lists.Any(IsChecked);

    internal bool HasLateLists => approved.Lists.Any(IsLate);

    /// <summary>Returns the exact lists that were not known yet at the approval. Their calls are held to them without a new request.</summary>
    internal ImmutableArray<MatchList> SelectLateLists(HostMatches current) =>
    [
        .. current.Lists.Where(list => list.Enforcement == MatchEnforcement.Limited)
            .Where(list => approved.Lists.Any(other => other.Call == list.Call && IsLate(other))),
    ];

    internal ImmutableArray<int> ListCheckedSignals() =>
        [.. approved.Lists.Where(HostMatches.IsUpperBound).Select(list => list.Call).Where(call => command.Calls[call].IsSignal)];

    internal bool Covers(HostMatches current) =>
        approved.Lists.Where(IsChecked).All(list => current.Lists.Any(other => other.Call == list.Call && Covers(list, other)));

    private bool IsLate(MatchList list) => list.Enforcement == MatchEnforcement.Estimate && !probe.EstimatedCalls.Contains(list.Call)
        && command.Calls.ElementAtOrDefault(list.Call) is { IsAlsoCompared: true, Enforcement: MatchEnforcement.Limited };

    private bool IsChecked(MatchList list) => list.Fingerprint is not null
        || HostMatches.IsUpperBound(list)
        || (command.Calls.ElementAtOrDefault(list.Call) is { HasNamedTrees: true } && !probe.EstimatedCalls.Contains(list.Call));

    private bool Covers(MatchList list, MatchList current)
    {
        if (list.Fingerprint is not null)
            return list.Fingerprint == current.Fingerprint;
        if (HostMatches.IsUpperBound(list))
            return current.Count == current.Entries.Length && ContainsAll(list, current.Entries);
        // An earlier part of the command may stop the program that keeps replacing a named file.
        if (command.Calls[list.Call].Enforcement == MatchEnforcement.Estimate)
            return ContainsAll(list, current.Entries.Where(MatchKeys.IsWholeDirectory));
        return ContainsAll(list, current.Entries.Where(MatchKeys.IsWhole));
    }

    /// <summary>Inode numbers are reused, so a file that may grow must also keep its name.</summary>
    private static bool ContainsAll(MatchList list, IEnumerable<MatchEntry> entries)
    {
        var names = list.Entries.ToLookup(entry => entry.Key, entry => entry.Name, StringComparer.Ordinal);
        return entries.All(entry => names.Contains(entry.Key) || names[MatchKeys.GetIdentity(entry)].Contains(entry.Name, StringComparer.Ordinal));
    }
}
