using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;

namespace Cavra.Actors.Cli.Shell;

/// <summary>The statements of one entry in a database's queue.</summary>
/// <param name="Settings">The prompt's settings, which precede them.</param>
internal sealed record QueuedSql(ImmutableArray<string> Settings, ImmutableArray<string> Statements, SqlEngine Engine)
{
    /// <summary>Whether it shares state with other entries, so that the whole queue must be one step.</summary>
    internal bool NeedsConnection { get; init; }

    /// <summary>Whether the database's own client would give up all of the statements if one failed.</summary>
    internal bool IsAtomic { get; init; }

    internal string Text => SqlScript.JoinStatements(Settings.Concat(Statements), Engine);

    internal static bool ShareConnection(IEnumerable<QueuedChange> entries) => entries.Any(entry => entry.Sql is { NeedsConnection: true });

    /// <summary>Lists a queue's statements as they are sent, each with its position in its entry. That of a setting is negative.</summary>
    internal static IEnumerable<(QueuedChange Entry, int Position, string Text)> ListSent(IReadOnlyList<QueuedChange> entries)
    {
        var isJoined = ShareConnection(entries);
        ImmutableArray<string> applied = [];
        foreach (var entry in entries)
        {
            foreach (var setting in isJoined && applied.SequenceEqual(entry.Sql!.Settings) ? [] : entry.Sql!.Settings)
                yield return (entry, -1, setting);
            applied = entry.Sql.Settings;
            foreach (var (position, statement) in entry.Sql.Statements.Index())
                yield return (entry, position, statement);
        }
    }
}
