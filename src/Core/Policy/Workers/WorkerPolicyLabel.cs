using Cavra.Actors.Policy.Rules;

namespace Cavra.Actors.Policy.Workers;

/// <summary>The registration label with which a worker reports the policy that it enforces. A custom worker may report none.</summary>
public static class WorkerPolicyLabel
{
    public const string Name = "policy";

    /// <summary>The worker enforces the policy that the server sends with each assignment.</summary>
    public const string Accepted = "accepted";

    /// <summary>The worker runs inside a server and reads that server's policy.</summary>
    public const string Server = "server";

    private const string FilePrefix = "file:";

    /// <summary>The worker enforces the default policy of this release.</summary>
    public static string Default { get; } = "default:" + PolicyData.Default.Revision;

    /// <summary>Returns the value for a worker that enforces its own policy file, given the file's content when the worker started.</summary>
    public static string ForFile(PolicyData data) => FilePrefix + data.Revision;

    public static bool IsForFile(string? label) => label?.StartsWith(FilePrefix, StringComparison.Ordinal) == true;
}
