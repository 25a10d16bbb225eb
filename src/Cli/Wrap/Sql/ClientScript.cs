using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;

namespace Cavra.Actors.Cli.Wrap.Sql;

/// <summary>
/// Collects everything that one call of a client does. The statements run as one transaction, so the script's <c>BEGIN</c> and
/// <c>COMMIT</c> are dropped. A script is refused if this would commit a change that the real client discards.
/// </summary>
internal sealed class ClientScript(CallContext context, SqlEngine engine)
{
    private const int MaxFiles = 200;

    private int _fileCount;
    private long _length;
    private bool _isInBlock;
    private bool _isBlockReadOnly;
    private bool _hasUncommittedChange;
    private bool _hasBlockSetting;
    private bool _hasLocalSetting;
    private bool _hasExpiredSetting;

    internal SqlEngine Engine => engine;

    internal List<ScriptEntry> Entries { get; } = [];

    internal ClientOutput Output { get; } = new(context.Console);

    internal bool HasAutocommit { get; set; } = true;

    /// <summary>Whether the connection would make every transaction read-only.</summary>
    internal bool IsReadOnly { get; set; }

    internal bool HasReadStandardInput { get; private set; }

    /// <summary>Whether the SQL can contain data that is not in the call's arguments, as a file or standard input can.</summary>
    internal bool IsPrivate { get; set; }

    internal IEnumerable<ScriptEntry> SentEntries => Entries.Where(entry => entry.Sql is not null);

    internal static CliFailureException Refuse(string subject, string advice = "") =>
        new($"{subject} cannot work through Cavra, so nothing was sent. {advice}".TrimEnd());

    /// <summary>Reads a script, or standard input for <c>-</c>. Returns null if the file does not exist.</summary>
    internal async Task<string?> ReadFileAsync(string path)
    {
        if (path != "-" && !File.Exists(Path.Combine(context.Console.CurrentDirectory, path)))
            return null;
        var token = context.Api.CancellationToken;
        var text = await UserTextFileReader.ReadTextAsync(context.Console, path, AdHocCommand.MaxSqlLength, "1 MiB", token).WaitAsync(token);
        HasReadStandardInput |= path == "-";
        IsPrivate = true;
        _length += text.Length;
        if (++_fileCount > MaxFiles || _length > AdHocCommand.MaxSqlLength)
            throw Refuse($"a script of more than {MaxFiles} files or 1 MiB", "Split it into several calls.");
        return text;
    }

    internal void AddAction(Action action) => Entries.Add(new(null, _ => action()));

    /// <param name="entry">An entry with exactly one statement.</param>
    internal void Add(ScriptEntry entry)
    {
        var words = SqlStatementAnalyzer.ListWords(entry.Sql!, engine);
        var sent = words.Where((word, index) => index != 1 || word is not ("work" or "transaction") || words[0] == "set").ToArray() switch
        {
            ["begin", "not", ..] => Track(entry, words),
            ["begin", .. var modes] => Begin(modes, words),
            ["start", .. var modes] when words is [_, "transaction", ..] => Begin(modes, words),
            ["commit" or "end"] => End(isCommit: true),
            ["rollback" or "abort"] => End(isCommit: false),
            ["set", "autocommit" or "@@autocommit" or "@@session.autocommit", "=", var value] => SetAutocommit(value),
            ["set", "session", "autocommit", "=", var value] => SetAutocommit(value),
            _ => Track(entry, words),
        };
        Entries.Add(entry with { Sql = sent });
    }

    /// <param name="commits">Whether the client itself commits at the end.</param>
    internal void Complete(bool commits)
    {
        if (_hasUncommittedChange && !commits)
            throw Refuse("a change without its COMMIT", "The real client would discard it.");
    }

    private string? Begin(string[] modes, string[] words)
    {
        _isInBlock = true;
        _isBlockReadOnly = modes is ["read", "only"];
        if (modes is [] or ["read", "only" or "write"])
            return null;
        if (SentEntries.Any() || engine.Prompt.SplitBegin(words) is not [_, var setting])
            throw Refuse("this transaction mode", "Send the transaction in a separate call, or use a plain BEGIN.");
        _hasLocalSetting = true;
        return setting;
    }

    private string? End(bool isCommit)
    {
        if (_hasUncommittedChange && !isCommit)
            throw Refuse("a change that ends in ROLLBACK", "To see how a change would run, use EXPLAIN.");
        _hasExpiredSetting |= _hasLocalSetting || (_hasBlockSetting && !isCommit);
        _isInBlock = _isBlockReadOnly = _hasUncommittedChange = _hasBlockSetting = _hasLocalSetting = false;
        return null;
    }

    private string? SetAutocommit(string value)
    {
        if (value is not ("0" or "off" or "false" or "1" or "on" or "true"))
            throw Refuse("this value of autocommit", "Use 0 or 1.");
        var wasOn = HasAutocommit;
        HasAutocommit = value is "1" or "on" or "true";
        return HasAutocommit && !wasOn ? End(isCommit: true) : null;
    }

    private string? Track(ScriptEntry entry, string[] words)
    {
        if (_hasExpiredSetting)
            throw Refuse("a statement after a transaction with its own settings", "Send that transaction in a separate call.");
        if (!_isInBlock && HasAutocommit && !IsReadOnly)
            return entry.Sql;

        var isChange = entry.Export is null && SqlStatementAnalyzer.Classify(entry.Sql!, engine).Any(kind => kind != SqlStatementKind.NoEffect);
        if (isChange && (IsReadOnly || _isBlockReadOnly))
            throw Refuse("a possible change in a read-only transaction");
        if (_isInBlock || !HasAutocommit)
        {
            _hasUncommittedChange |= isChange;
            _hasBlockSetting |= words is ["set", ..];
            _hasLocalSetting |= words is ["set", "local" or "transaction" or "constraints", ..];
        }

        return entry.Sql;
    }
}
