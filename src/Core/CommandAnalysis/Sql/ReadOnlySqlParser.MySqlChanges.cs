using Cavra.Actors.Databases;

namespace Cavra.Actors.CommandAnalysis.Sql;

/// <summary>The grammar of MySQL statements that change one table and have no other effect. It records where their parts are.</summary>
internal sealed partial class ReadOnlySqlParser
{
    private readonly List<(string? Qualifier, string Column, Range? Value)> _assignments = [];

    private string Source { get; init; } = "";

    private IReadOnlyList<Range> Ranges { get; init; } = [];

    /// <summary>Returns null for any other statement.</summary>
    public static MySqlChangeSyntax? ReadMySqlChange(string sql)
    {
        if (SqlTokenizer.Tokenize(sql, SqlDialect.MySql) is not { IsStrictForServer: true } tokens)
            return null;
        var parser = new ReadOnlySqlParser(tokens.Items, SqlDialect.MySql) { AllowsRowChanges = true, Source = sql, Ranges = tokens.Ranges };
        var change = parser.ReadChange();
        return parser.Current.Kind == SqlTokenKind.End ? change : null;
    }

    /// <summary>Returns whether the tokens are one query that calls only known functions.</summary>
    public static bool IsMySqlQuery(IReadOnlyList<SqlToken> tokens)
    {
        var parser = new ReadOnlySqlParser(tokens, SqlDialect.MySql);
        return parser.ParseQuery() && parser.Current.Kind == SqlTokenKind.End;
    }

    private MySqlChangeSyntax? ReadChange()
    {
        if (TryConsume("update"))
            return ReadUpdate();
        if (TryConsume("delete"))
            return ReadDelete();
        if (TryConsume("replace"))
            return ReadInsert(MySqlChangeKind.Replace);
        return TryConsume("insert") ? ReadInsert(MySqlChangeKind.Insert) : null;
    }

    private MySqlChangeSyntax? ReadUpdate()
    {
        SkipOptional("low_priority");
        SkipOptional("ignore");
        var start = _position;
        if (ReadRange(() => ParseCommaSeparatedList(ParseJoinedTables)) is not { } tables)
            return null;
        var end = _position;
        if (!TryConsume("set") || !ParseCommaSeparatedList(ParseAssignment))
            return null;
        var qualifiers = _assignments.Select(each => each.Qualifier).OfType<string>().Distinct(StringComparer.Ordinal).ToList();
        if (qualifiers.Count > 1 || FindTarget(MySqlChangeKind.Update, start, end, qualifiers.FirstOrDefault()) is not { } target)
            return null;
        return ReadSelection(target with { Tables = tables, AssignedColumns = [.. _assignments.Select(each => each.Column)] });
    }

    private MySqlChangeSyntax? ReadDelete()
    {
        SkipOptional("low_priority");
        SkipOptional("ignore");
        string? alias = null;
        if (IsIdentifier(Current))
        {
            alias = GetName(_position++);
            TryConsumeSequence(".", "*");
        }

        if (!TryConsume("from"))
            return null;
        var start = _position;
        if (ReadRange(() => ParseCommaSeparatedList(ParseJoinedTables)) is not { } tables)
            return null;
        return FindTarget(MySqlChangeKind.Delete, start, _position, alias) is { } target ? ReadSelection(target with { Tables = tables }) : null;
    }

    private MySqlChangeSyntax? ReadSelection(MySqlChangeSyntax change)
    {
        if (ReadRange(ParseMySqlSelection) is not { } selection)
            return null;
        return change with { Selection = selection, HasLimit = _tokens[^2].Matches("limit") };
    }

    private MySqlChangeSyntax? ReadInsert(MySqlChangeKind kind)
    {
        SkipOptional("ignore");
        SkipOptional("into");
        if (ReadTable(kind) is not { } change)
            return null;
        var columns = new List<string>();
        if (Current.Matches("(") && !IsAtQuery(1) && !ParseParenthesized(() => ParseCommaSeparatedList(() => ParseColumn(columns))))
            return null;
        if (ReadNewRows(change with { Columns = [.. columns] }) is not { } filled)
            return null;
        if (!TryConsumeSequence("on", "duplicate", "key", "update"))
            return filled;
        _assignments.Clear();
        return ParseCommaSeparatedList(ParseAssignment)
            ? filled with { Kind = MySqlChangeKind.Upsert, AssignedColumns = [.. _assignments.Select(each => each.Column)] }
            : null;
    }

    private MySqlChangeSyntax? ReadNewRows(MySqlChangeSyntax change)
    {
        if (TryConsume("set"))
        {
            return ParseCommaSeparatedList(ParseAssignment)
                ? change with { Columns = [.. _assignments.Select(each => each.Column)], Rows = [[.. _assignments.Select(each => each.Value)]] }
                : null;
        }

        if (!TryConsumeAny("values", "value"))
            return ReadRange(() => ParseWithDepthLimit(ParseQuery)) is { } query ? change with { Query = query } : null;
        var rows = new List<List<Range?>>();
        var isParsed = ParseCommaSeparatedList(() =>
        {
            rows.Add([]);
            return ParseParenthesized(() => ParseCommaSeparatedList(() => ParseValue(rows[^1].Add)));
        });
        return isParsed && (!TryConsume("as") || ParseIdentifier()) ? change with { Rows = [.. rows.Select(row => row.ToImmutableArray())] } : null;
    }

    private bool ParseColumn(List<string> columns)
    {
        columns.Add(Current.Text.ToLowerInvariant());
        return AdvanceIf(Current.IsName);
    }

    private bool ParseValue(Action<Range?> add)
    {
        var start = _position;
        if (ReadRange(ParseExpression) is not { } value)
            return false;
        add(_position == start + 1 && _tokens[start].Matches("default") ? null : value);
        return true;
    }

    private bool ParseAssignment()
    {
        string? qualifier = null;
        if (Current.IsName && Peek(1).Matches("."))
        {
            qualifier = GetName(_position);
            _position += 2;
        }

        var column = Current.Text.ToLowerInvariant();
        return AdvanceIf(Current.IsName) && TryConsume("=") && ParseValue(value => _assignments.Add((qualifier, column, value)));
    }

    /// <summary>Finds the table with an alias among the tokens of a list of joins, or else takes the first.</summary>
    private MySqlChangeSyntax? FindTarget(MySqlChangeKind kind, int start, int end, string? alias)
    {
        var resumeAt = _position;
        var depth = 0;
        MySqlChangeSyntax? found = null;
        for (var index = start; index < end && found is null && (alias is not null || index == start); index++)
        {
            var startsTable = index == start || _tokens[index - 1].Matches(",") || _tokens[index - 1].Matches("join");
            _position = index;
            if (depth == 0 && startsTable && ReadTable(kind) is { } table && ReadAlias() is var name && (alias is null || GetName(name) == alias))
                found = table with { Alias = Ranges[name] };
            if (_tokens[index].Matches("("))
                depth++;
            else if (_tokens[index].Matches(")"))
                depth--;
        }

        _position = resumeAt;
        return found;
    }

    /// <summary>Returns the position of the alias after a table's name, or else that of the name.</summary>
    private int ReadAlias()
    {
        var name = _position - 1;
        SkipOptional("as");
        return IsIdentifier(Current) ? _position : name;
    }

    private MySqlChangeSyntax? ReadTable(MySqlChangeKind kind)
    {
        var start = _position;
        if (!ParseTableName())
            return null;
        return (_position - start) switch
        {
            1 => new(kind, null, GetName(start)),
            3 => new(kind, GetName(start), GetName(start + 2)),
            _ => null,
        };
    }

    /// <summary>The names of tables are case-sensitive.</summary>
    private string GetName(int position) => _tokens[position].Kind == SqlTokenKind.Word ? Source[Ranges[position]] : _tokens[position].Text;

    /// <summary>Returns where the parsed text is, or null if it is not valid.</summary>
    private Range? ReadRange(Func<bool> parse)
    {
        var start = _position;
        if (!parse())
            return null;
        return start == _position ? Range.EndAt(0) : Ranges[start].Start..Ranges[_position - 1].End;
    }
}
