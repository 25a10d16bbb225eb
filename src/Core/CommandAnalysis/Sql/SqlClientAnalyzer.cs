using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis.Reading;

namespace Cavra.Actors.CommandAnalysis.Sql;

/// <summary>Describes a database client whose invocations can be proven read-only: its safe options and the arguments that carry SQL.</summary>
internal sealed partial class SqlClientAnalyzer
{
    public static readonly SqlClientAnalyzer Psql = new(
        Client.Psql,
        SqlDialect.Postgres,
        new("XAtqxwbeEzn10lH =hpUdcvPFR --no-psqlrc --no-align --tuples-only --quiet --expanded --no-password --csv --html --echo-errors --list "
            + "--single-transaction --host= --port= --username= --dbname= --command= --set= --variable= --pset= --field-separator=", ",*,* *"));

    public static readonly SqlClientAnalyzer MySql = new(
        Client.MySql,
        SqlDialect.MySql,
        new("ABbCcEfHiNnoqrstTUvwX =DehPSu ~p --host= --port= --socket= --user= --password? --database= --execute= --batch --silent "
            + "--skip-column-names --table --vertical --raw --quick --force --compress --ssl-mode= --connect-timeout= --default-character-set= "
            + "--protocol= --no-defaults --no-auto-rehash --html --xml --ssl --skip-ssl --ssl-ca= --ssl-cert= --ssl-key= --ssl-verify-server-cert"));

    public static readonly SqlClientAnalyzer Sqlite = new(
        Client.Sqlite,
        SqlDialect.Sqlite,
        new("-readonly -header -noheader -json -csv -column -line -list -box -table -markdown -batch -bail -separator="));

    private readonly Client _client;
    private readonly SqlDialect _dialect;

    private SqlClientAnalyzer(Client client, SqlDialect dialect, ReadOnlyCommandSyntax options) =>
        (_client, _dialect, QuerySyntax) = (client, dialect, options with { ExtraCheck = LooksLikeQuery });

    private enum Client
    {
        Psql,
        MySql,
        Sqlite,
    }

    /// <summary>The syntax of invocations that appear to run only queries. <see cref="IsReadOnly"/> is the stricter check.</summary>
    public ReadOnlyCommandSyntax QuerySyntax { get; }

    public static SqlClientAnalyzer? FindByProgram(string program) => program switch
    {
        "psql" => Psql,
        "mysql" or "mariadb" => MySql,
        "sqlite3" => Sqlite,
        _ => null,
    };

    /// <summary>Whether the options, the connection and all SQL of a call are on the allow-list.</summary>
    public bool IsReadOnly(IReadOnlyList<ShellWord> arguments)
    {
        if (QuerySyntax.MatchArguments(arguments, out var parsed) != ReadOnlyMatchResult.ReadOnly || !HasSafeConnectionOptions(parsed))
            return false;
        var texts = GetSqlArguments(parsed).ConvertAll(word => word.Text);
        // The mysql client joins its -e arguments, so a comment at the end of one hides the start of the next.
        return texts.TrueForAll(IsReadOnlySql) && (_client != Client.MySql || texts.Count < 2 || IsReadOnlySql(string.Join(" ; ", texts)));
    }

    /// <summary>Returns the file that a read-only sqlite3 call opens; null if it opens none.</summary>
    public static string? FindSqliteFile(IReadOnlyList<ShellWord> arguments) =>
        Sqlite.QuerySyntax.MatchArguments(arguments, out var parsed) != ReadOnlyMatchResult.ReadOnly ? null
        : parsed.Operands[0].Text switch
        {
            "" or ":memory:" => null,
            var uri when uri.StartsWith("file:", StringComparison.Ordinal) =>
                Uri.UnescapeDataString(uri["file:".Length..].Split('?')[0]).Replace("//localhost/", "/", StringComparison.Ordinal).Split('\0')[0],
            var path => path,
        };

    /// <summary>Returns whether a call that only runs queries has one of the options.</summary>
    public bool HasOption(IReadOnlyList<ShellWord> arguments, string shortName, string longName) =>
        ParseQueryCall(arguments)?.GetOptionValues(shortName, longName).Any() == true;

    /// <summary>Returns false if the call runs other SQL than the given texts, as when another option's value looks like <c>-c</c>.</summary>
    public bool RunsExactly(IReadOnlyList<ShellWord> arguments, List<ShellWord> texts) =>
        ParseQueryCall(arguments) is not { } parsed || GetSqlArguments(parsed).Select(sql => sql.Text).SequenceEqual(texts.Select(sql => sql.Text));

    private ParsedCommandArguments? ParseQueryCall(IReadOnlyList<ShellWord> arguments) =>
        QuerySyntax.MatchArguments([.. arguments.Select(word => word.Dynamic ? new ShellWord(word.Text + "x") : word)], out var parsed)
            == ReadOnlyMatchResult.ReadOnly ? parsed : null;

    private bool IsReadOnlySql(string text) => SqlMetaCommandValidator.IsReadOnly(text, _dialect) || ReadOnlySqlParser.IsReadOnly(text, _dialect);

    private bool LooksLikeQuery(ParsedCommandArguments parsed)
    {
        var texts = GetSqlArguments(parsed);
        return (texts.Count > 0 || parsed.GetOptionValues("l", "--list").Any())
            // psql's operands only select the database and the user, as in `psql "$DATABASE_URL"`.
            && (_client == Client.Psql || parsed.Operands.TrueForAll(o => !o.Dynamic))
            && texts.TrueForAll(t => t is { Dynamic: false, Text: not null }
                && (IsReadOnlySql(t.Text) || SqlStatementClassifier.LooksLikeQuery(t.Text, _dialect)));
    }

    private List<ShellWord> GetSqlArguments(ParsedCommandArguments parsed) => _client switch
    {
        Client.Psql => [.. parsed.GetOptionValues("c", "--command")],
        Client.MySql => [.. parsed.GetOptionValues("e", "--execute")],
        _ => [.. parsed.Operands.Skip(1)],
    };

    private bool HasSafeConnectionOptions(ParsedCommandArguments parsed) => _client switch
    {
        // A connection string can set server options and name files to write.
        Client.Psql => parsed.GetOptionValues("d", "--dbname").Concat(parsed.Operands.Take(1))
            .All(name => SafePostgresConnectionRegex().IsMatch(name.Text ?? "")),
        // With --one-database the client can skip the statement that starts the read-only transaction.
        Client.MySql => !parsed.GetOptionValues("o").Any(),
        _ => SafeSqliteFileRegex().IsMatch(parsed.Operands[0].Text),
    };

    // Matches a database name, or a connection URI or keyword list that has only safe parameters.
    [GeneratedRegex(
        @"\A([^=?]*|(postgres(ql)?://[^?]*\?)?([ &]*(host|hostaddr|port|dbname|user|password|passfile|service|sslmode|sslrootcert|sslcert|sslkey|"
        + @"connect_timeout|application_name|target_session_attrs)=[^ \t\r\n\f\v&='\\]*)+ *)\z",
        RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex SafePostgresConnectionRegex();

    [GeneratedRegex(@"\A[^?]*(\?(&?(mode=ro|immutable=1))+)?\z", RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex SafeSqliteFileRegex();
}
