using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;

namespace Cavra.Actors.WorkerAgent.Databases.Engines;

/// <summary>Records the statements that a step has sent, to determine what a failure leaves behind.</summary>
internal sealed class SqlProgress(SqlEngine engine)
{
    private readonly List<SqlStatementKind> _sent = [];
    private int _completedCount;

    /// <summary>The text that has been sent and has not succeeded. It can have several statements.</summary>
    internal string PendingText { get; private set; } = "";

    /// <summary>The statements that can have an effect, including the pending ones.</summary>
    internal IReadOnlyList<SqlStatementKind> Sent => _sent;

    internal IEnumerable<SqlStatementKind> Completed => _sent.Take(_completedCount);

    /// <summary>Whether the last of <see cref="Sent"/> ends the pending text, so that any error means that it has not succeeded.</summary>
    internal bool IsLastPending { get; private set; }

    /// <summary>The statements that may have succeeded before the server reported an error.</summary>
    internal IEnumerable<SqlStatementKind> PossiblyCompleted => _sent.SkipLast(IsLastPending ? 1 : 0);

    internal void StartStatement(string text)
    {
        var kinds = SqlStatementAnalyzer.Classify(text, engine).ToList();
        _sent.AddRange(kinds.Where(kind => kind != SqlStatementKind.NoEffect));
        IsLastPending = kinds is [.., not SqlStatementKind.NoEffect];
        PendingText = text;
    }

    internal void CompleteStatement()
    {
        _completedCount = _sent.Count;
        IsLastPending = false;
        PendingText = "";
    }
}
