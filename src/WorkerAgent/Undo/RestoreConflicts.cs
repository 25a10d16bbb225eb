using System.Security.Cryptography;

namespace Cavra.Actors.WorkerAgent.Undo;

/// <summary>Names the conflicts of one rollback, so that an operator can accept exactly those.</summary>
internal static class RestoreConflicts
{
    /// <summary>Returns a hash of the conflict of each object or host, or null if there are none.</summary>
    internal static string? ComputeId(IEnumerable<KeyValuePair<string, string>> conflicts) =>
        string.Concat(conflicts.OrderBy(pair => pair.Key, StringComparer.Ordinal).Select(pair => $"{pair.Key}\n{pair.Value}")) is { Length: > 0 } text
            ? Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)).AsSpan(0, 6))
            : null;

    internal static string FormatAdvice(string id, string? acceptedId) =>
        (acceptedId is null ? "" : $"The objects have changed since conflict {acceptedId} was shown.\n")
        + $"This is conflict {id}. To make the changes above, restore anyway. Or resolve the conflict yourself, and retry the rollback.\n";
}
