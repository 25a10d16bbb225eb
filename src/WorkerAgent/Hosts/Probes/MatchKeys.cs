using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Hosts.Probes;

/// <summary>Reads the keys that <c>probe.sh</c> describes.</summary>
internal static class MatchKeys
{
    private const int IdentityFieldCount = 3;

    internal static bool IsWhole(MatchEntry entry) => entry.Key.StartsWith("whole-", StringComparison.Ordinal);

    internal static bool IsWholeDirectory(MatchEntry entry) => entry.Key.StartsWith("whole-d:", StringComparison.Ordinal);

    internal static bool IsInside(MatchEntry entry) => entry.Key == "inside";

    /// <summary>Returns a file's key without its size and modification time.</summary>
    internal static string GetIdentity(MatchEntry entry) => string.Join(':', entry.Key.Split(':').Take(IdentityFieldCount));
}
