using System.Text.RegularExpressions;
using Cavra.Actors.Cli.Databases;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Shell;

/// <summary>
/// Finds the statements that depend on their queue's connection, and refuses those that need what has ended with an earlier one.
/// </summary>
internal sealed partial class QueuedConnection(SqlEngine engine)
{
    private readonly HashSet<string> _connectionNames = new(StringComparer.Ordinal);

    /// <exception cref="CliFailureException">The text needs state that cannot be kept, or that is gone.</exception>
    internal bool IsNeededBy(string text, ChangeQueue queue)
    {
        var earlier = queue.Items.SelectMany(item => item.Sql!.Statements).SelectMany(Normalize).ToList();
        var statements = Normalize(text);
        var isNeeded = false;
        foreach (var statement in statements)
        {
            if (statements.Count == 1 && UnkeptRegex.IsMatch(statement))
                throw Refuse("this setting would end with its own connection. Use SET with a constant, or put it in a transaction.");
            var used = ListUsed(statement).Intersect(_connectionNames).ToList();
            if (used.Except(earlier.SelectMany(ListDefined)).FirstOrDefault() is { } lost)
                throw Refuse($"{lost} belongs to another connection. Each queue has its own, so define it again in this one.");
            var result = ResultRegex().Match(statement);
            if (result.Success && !earlier.Exists(other => !result.Groups["id"].Success || GeneratorRegex().IsMatch(other)))
                throw Refuse($"{result.Value.TrimEnd(' ', '(')} needs an earlier statement in the same queue, because each queue has its own connection.");
            isNeeded |= used.Count > 0 || result.Success || LockRegex().IsMatch(statement);
            isNeeded |= ListDefined(statement).Any() && !IsConstant(statement);
            earlier.Add(statement);
        }
        return isNeeded;
    }

    /// <exception cref="CliFailureException">The entries cannot be one step.</exception>
    internal void CheckJoined(List<QueuedChange> entries)
    {
        if (entries.Exists(entry => entry.Request.Rollback is not null))
            throw Refuse("this would join the queue into one step, which its written rollback does not cover. Type :rollback last.");
        var statements = entries.SelectMany(entry => entry.Sql!.Statements).ToList();
        if (!engine.Prompt.CanShareTransaction(statements))
            throw Refuse("these statements cannot share one transaction. Use :submit first.");
    }

    /// <summary>Returns whether a setting has the same value on any connection.</summary>
    internal bool IsRepeatable(string statement) => Normalize(statement).TrueForAll(text => !ListDefined(text).Any() || IsConstant(text));

    /// <summary>Notes that the text's variables are repeated on every connection.</summary>
    internal void Remember(string text) => _connectionNames.ExceptWith(Normalize(text).SelectMany(ListDefined));

    /// <summary>Notes that what the text computes will not exist on later connections.</summary>
    internal void Forget(string text, SqlSessionSettings settings)
    {
        foreach (var statement in Normalize(text).Where(statement => !IsConstant(statement)))
            _connectionNames.UnionWith(ListDefined(statement));
        foreach (var setting in settings.Statements)
        {
            var names = Normalize(setting).SelectMany(statement => ListDefined(statement).Concat(ListUsed(statement))).ToList();
            if (!_connectionNames.Overlaps(names))
                continue;
            _connectionNames.UnionWith(Normalize(setting).SelectMany(ListDefined));
            settings.Remove(setting);
        }
    }

    private static CliFailureException Refuse(string message) => CliFailureException.WithCode(ApiError.StateNotKept, message);

    private static IEnumerable<string> ListNames(BoundedRegex pattern, string statement) =>
        pattern.Matches(statement).SelectMany(match => match.Groups["name"].Captures).Select(capture => capture.Value);

    private static IEnumerable<string> ListDefined(string statement) => ListNames(DefinitionRegex, statement);

    private static IEnumerable<string> ListUsed(string statement) => ListNames(UseRegex, DefinitionRegex.Replace(statement, " "));

    private bool IsConstant(string statement) => statement.StartsWith("set ", StringComparison.Ordinal)
        && !VolatileRegex.IsMatch(statement) && !_connectionNames.Overlaps(ListUsed(statement));

    /// <summary>Returns each statement as lowercase words with single spaces, and without its strings.</summary>
    private List<string> Normalize(string text) =>
    [
        .. SqlScript.SplitText(text, engine).Select(statement => new SqlTerms(statement, engine).Words)
            .Select(words => string.Join(' ', words.Select(word => word is [.., '\'' or '$'] ? "''" : word.Trim('"', '`'))))
            .Select(words => words.Replace("@ ", engine.Prompt.HasSessionVariables ? "@" : "", StringComparison.Ordinal))
            .Select(words => words.Replace(": =", ":=", StringComparison.Ordinal)),
    ];

    private static BoundedRegex DefinitionRegex => field ??= new(
        @"(\Aset|(?<=\Aset .*),) (?<name>@\w+) =|(?<name>@\w+) :=|\binto( ,| (?<name>@\w+))+|(?<=\Acall .*)(?<name>@\w+)"
        + @"|\b(create|replace|local|global|into) temp(orary)? ((table|view|sequence) )?(if not exists )?(?<name>\w+)|\A(prepare|declare) (?<name>\w+)",
        RegexOptions.ExplicitCapture, limitMs: 5000);

    private static BoundedRegex UseRegex => field ??= new(
        @"(?<!@)(?<name>@\w+)|\b(from|join|into|update|table|exists|truncate|using|execute) (?<name>\w+)",
        RegexOptions.ExplicitCapture, limitMs: 5000);

    [GeneratedRegex(
        @"\b((?<id>last_insert_id|currval|lastval)|row_count|found_rows) \(|(?<id>@@identity|@@last_insert_id)",
        RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex ResultRegex();

    [GeneratedRegex(@"\b(insert|replace into|call|nextval|setval|next value)\b", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex GeneratorRegex();

    private static BoundedRegex VolatileRegex => field ??= new(
        @"\(|\b(current_\w+|utc_\w+|localtime\w*|next value)\b", RegexOptions.ExplicitCapture, limitMs: 5000);

    [GeneratedRegex(@"\Alock tables\b|\b(get_lock|pg_(try_)?advisory_lock) \(", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex LockRegex();

    private static BoundedRegex UnkeptRegex => field ??= new(
        @"\A(listen |set transaction |select (pg_catalog\.)?set_config \(|set (?!@\w|global|@@global|persist|statement|password).*\()",
        RegexOptions.ExplicitCapture, limitMs: 5000);
}
