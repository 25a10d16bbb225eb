using Cavra.Actors.Databases;

namespace Cavra.Actors.WorkerAgent.Databases;

/// <summary>Sends a step's rows and messages to the server, one page at a time. Values from a database must go here and nowhere else.</summary>
internal sealed class SqlResultWriter(Func<SqlResultPage, Task> savePage)
{
    /// <summary>The characters in a page or row. JSON can take six bytes for each, which still fits into one stored object.</summary>
    internal const int MaxPageLength = 256 * 1024;

    private const int MaxPageRows = 1000;
    private const int MaxTotalLength = 16 * 1024 * 1024;
    private const int MaxMessagesLength = 32 * 1024;
    private const int MaxMessageLength = 4096;
    private const int CellOverhead = 4;

    private readonly List<SqlResultTable> _tables = [];
    private readonly List<string?[]> _rows = [];
    private readonly Queue<string> _messages = [];
    private readonly List<SqlStatementSummary> _statements = [];
    private readonly Lock _messageLock = new();
    private SqlResultTable? _table;
    private int _tableCount;
    private int _omittedMessages;
    private int _savedPages;
    private int _pageRows;
    private int _pageLength;
    private int _totalLength;
    private int _messagesLength;

    /// <inheritdoc cref="SqlResultPage.FailedStatement"/>
    internal int? FailedStatement { get; set; }

    /// <inheritdoc cref="SqlResultPage.ErrorCode"/>
    internal string? ErrorCode { get; set; }

    /// <inheritdoc cref="PlannedDatabase.IsWrapped"/>
    internal bool IsWrapped { get; init; }

    /// <summary>The number of messages so far, including those that were dropped.</summary>
    internal int MessageCount { get; private set; }

    internal SqlColumnCollector Columns { get; init; } = new([]);

    /// <summary>The step's secret values, which are masked in every row and message.</summary>
    internal SqlSecretValues Secrets { get; init; } = SqlSecretValues.None;

    internal void StartTable(string? title, IEnumerable<SqlResultColumn> columns, SqlRowChange? change = null, bool isSummary = false)
    {
        EndTable();
        _tableCount++;
        _table = new(title, [.. columns], [], Continues: false, Truncated: false) { Change = change, IsSummary = isSummary };
        Columns.StartTable(change is null && !isSummary ? _table.Columns : []);
    }

    /// <summary>Adds a row to the current table, and shortens it if it is longer than a page. Returns false if the result is full.</summary>
    internal async ValueTask<bool> TryAddRowAsync(string?[] row)
    {
        if (!Secrets.IsEmpty && !_table!.IsSummary)
            row = Array.ConvertAll(row, Secrets.MaskValue);
        if (row.Sum(cell => cell?.Length ?? 0) > MaxPageLength)
        {
            var share = MaxPageLength / row.Length;
            row = Array.ConvertAll(row, cell => cell is null ? null : Shorten(cell, share));
            MarkTruncated();
        }

        var length = row.Sum(cell => CellOverhead + (cell?.Length ?? 0));
        if (_totalLength + length > MaxTotalLength)
        {
            MarkTruncated();
            return false;
        }

        if (_pageRows == MaxPageRows || (_pageRows > 0 && _pageLength + length > MaxPageLength))
            await SavePageAsync(hasMore: true);
        _rows.Add(row);
        Columns.AddRow(row);
        _pageRows++;
        _pageLength += length;
        _totalLength += length;
        return true;
    }

    /// <param name="rowCount">The server's count, if it reports one.</param>
    internal void EndStatement(long? rowCount)
    {
        if (IsWrapped)
            _statements.Add(new(rowCount, _tableCount, MessageCount));
    }

    internal void MarkTruncated()
    {
        _table = _table! with { Truncated = true };
        Columns.MarkTruncated();
    }

    /// <summary>Adds a message. At the limit, the oldest ones are dropped, because an error comes last.</summary>
    internal void AddMessage(string text)
    {
        text = Secrets.MaskMessage(Shorten(text, MaxMessageLength));
        lock (_messageLock)
        {
            _messages.Enqueue(text);
            MessageCount++;
            _messagesLength += text.Length + CellOverhead;
            for (; _messagesLength > MaxMessagesLength; _omittedMessages++)
                _messagesLength -= _messages.Dequeue().Length + CellOverhead;
        }
    }

    /// <summary>Saves the messages so far as the only page, which the final one replaces. A statement can add more meanwhile.</summary>
    internal Task SaveMessagesAsync()
    {
        SqlResultPage page;
        lock (_messageLock)
            page = new(1, HasMore: false, [], [.. _messages]) { OmittedMessages = _omittedMessages };
        return savePage(page);
    }

    /// <summary>Saves the last page, unless the database returned nothing.</summary>
    internal Task CompleteAsync() => _table is null && _messages.Count == 0 && _statements.Count == 0 && FailedStatement is null
        ? Task.CompletedTask
        : SavePageAsync(hasMore: false);

    private static string Shorten(string text, int maxLength) =>
        text.Length <= maxLength ? text : text[..(char.IsHighSurrogate(text[maxLength - 1]) ? maxLength - 1 : maxLength)] + "...";

    private void EndTable()
    {
        if (_table is null)
            return;
        _tables.Add(_table with { Rows = [.. _rows] });
        _rows.Clear();
        _table = _table with { Continues = true };
    }

    private Task SavePageAsync(bool hasMore)
    {
        if (!hasMore || _rows.Count > 0)
            EndTable();
        var page = new SqlResultPage(++_savedPages, hasMore, [.. _tables], hasMore ? [] : [.. _messages])
        {
            FailedStatement = FailedStatement,
            OmittedMessages = hasMore ? 0 : _omittedMessages,
            Statements = hasMore || !IsWrapped ? default : [.. _statements],
            ErrorCode = IsWrapped ? ErrorCode : null,
        };
        _tables.Clear();
        _pageRows = _pageLength = 0;
        return savePage(page);
    }
}
