using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Operations;

/// <summary>Finds the state in which commands mean to leave their services. Names are returned without <c>.service</c>.</summary>
public static class ServiceIntent
{
    public static HashSet<string> ListStarted(IEnumerable<HostChangeItem> items) => ListByLastVerb(items, verb => verb != "stop");

    public static HashSet<string> ListStopped(IEnumerable<HostChangeItem> items) => ListByLastVerb(items, verb => verb == "stop");

    public static string RemoveSuffix(string unit) => unit.EndsWith(".service", StringComparison.Ordinal) ? unit[..^".service".Length] : unit;

    private static HashSet<string> ListByLastVerb(IEnumerable<HostChangeItem> items, Func<string, bool> isWanted) => items
        .Where(item => item is { Action: HostChangeItem.Service, Name: "start" or "restart" or "reload" or "stop" })
        .GroupBy(item => RemoveSuffix(item.Target), StringComparer.Ordinal)
        .Where(uses => isWanted(uses.Last().Name))
        .Select(uses => uses.Key)
        .ToHashSet(StringComparer.Ordinal);
}
