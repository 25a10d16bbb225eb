using Cavra.Actors.Queries;

namespace Cavra.Actors.Accounts;

/// <summary>
/// How the audit log names what an AI agent did in a person's name. Each call has an entry before it does anything, and another one, with the same
/// trace, when it was refused; what comes of it has entries of its own, with the same trace too.
/// </summary>
public static class AgentCall
{
    /// <summary>What the action of such an entry begins with; the tool follows.</summary>
    public const string Prefix = "agent.";

    private const string ObjectPrefix = "agent:";
    private const string Unnamed = "unnamed";

    /// <summary>What the entry is about: the agent's client id at the issuer, as far as it is known.</summary>
    public static string ObjectOf(string? client) => ObjectPrefix + (client ?? Unnamed);

    /// <summary>The agent that an entry is about; null for entries of anything else.</summary>
    public static string? AgentOf(AuditEntry entry) =>
        entry.Action.StartsWith(Prefix, StringComparison.Ordinal) && entry.Object.StartsWith(ObjectPrefix, StringComparison.Ordinal)
            ? entry.Object[ObjectPrefix.Length..]
            : null;
}
