using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis.Reading;

namespace Cavra.Actors.CommandAnalysis.Sql;

/// <summary>Describes a database client whose invocations can be proven read-only: its safe options and the arguments that carry SQL.</summary>
internal sealed partial class SqlClient
{
    public static readonly SqlClient Psql = new(
        SqlDialect.Postgres,
        new("XAtqxwbeEzn10lH =hpUdcvPFR --no-psqlrc --no-align --tuples-only --quiet --expanded --no-password --csv --html --echo-errors --list "
            + "--single-transaction --host= --port= --username= --dbname= --command= --set= --variable= --pset= --field-separator=", ",*,* *"));

    public static readonly SqlClient MySql = new(
        SqlDialect.MySql,
        new("ABbCcEfHiNnoqrstTUvwX =DehPSu ~p --host= --port= --socket= --user= --password? --database= --execute= --batch --silent "
            + "--skip-column-names --table --vertical --raw --quick --force --compress --ssl-mode= --connect-timeout= --default-character-set= "
            + "--protocol= --no-defaults --no-auto-rehash --html --xml --ssl --skip-ssl --ssl-ca= --ssl-cert= --ssl-key= --ssl-verify-server-cert"));

    public static readonly SqlClient Sqlite = new(
        SqlDialect.Sqlite, new("-readonly -header -noheader -json -csv -column -line -list -box -table -markdown -batch -bail -separator="));

    private readonly SqlDialect _dialect;

    private SqlClient(SqlDialect dialect, ReadingCommand options) => (_dialect, Row) = (dialect, options with { Code = LooksLikeQuery });

    /// <summary>The syntax of invocations that appear to run only queries. <see cref="IsReadOnly"/> is the stricter check.</summary>
    public ReadingCommand Row { get; }

    public static SqlClient? Find(string program) => program switch
    {
        "psql" => Psql,
        "mysql" or "mariadb" => MySql,
        "sqlite3" => Sqlite,
        _ => null,
    };

    /// <summary>Whether the options, the connection and all SQL of a call are on the allow-list.</summary>
    public bool IsReadOnly(IReadOnlyList<ShellWord> arguments)
    {
        if (Row.Fit(arguments, out var read) != ReadingFit.Reads || !HasPlainConnection(read))
            return false;
        var texts = GetTexts(read).ConvertAll(word => word.Text);
        // The mysql client joins its -e arguments, so a comment at the end of one hides the start of the next.
        return texts.TrueForAll(IsReadOnlyText) && (_dialect != SqlDialect.MySql || texts.Count < 2 || IsReadOnlyText(string.Join(" ; ", texts)));
    }

    /// <summary>Returns the file that a read-only sqlite3 call opens; null if it opens none.</summary>
    public static string? FindSqliteFile(IReadOnlyList<ShellWord> arguments) =>
        Sqlite.Row.Fit(arguments, out var read) != ReadingFit.Reads ? null
        : read.Operands[0].Text switch
        {
            "" or ":memory:" => null,
            var uri when uri.StartsWith("file:", StringComparison.Ordinal) =>
                Uri.UnescapeDataString(uri["file:".Length..].Split('?')[0]).Replace("//localhost/", "/", StringComparison.Ordinal).Split('\0')[0],
            var path => path,
        };

    private bool IsReadOnlyText(string text) => SqlClientCommands.IsReadOnly(text, _dialect) || ReadOnlySqlParser.IsReadOnly(text, _dialect);

    private bool LooksLikeQuery(ReadingArguments read)
    {
        var texts = GetTexts(read);
        return (texts.Count > 0 || read.Values("l", "--list").Any()) && read.Operands.TrueForAll(o => !o.Dynamic)
            && texts.TrueForAll(t => t is { Dynamic: false, Text: not null }
                && (IsReadOnlyText(t.Text) || SqlStatements.LooksLikeQuery(t.Text, _dialect)));
    }

    private List<ShellWord> GetTexts(ReadingArguments read) => _dialect switch
    {
        SqlDialect.Postgres => [.. read.Values("c", "--command")],
        SqlDialect.MySql => [.. read.Values("e", "--execute")],
        _ => [.. read.Operands.Skip(1)],
    };

    private bool HasPlainConnection(ReadingArguments read) => _dialect switch
    {
        // A connection string can set server options and name files to write.
        SqlDialect.Postgres => read.Values("d", "--dbname").Concat(read.Operands.Take(1)).All(name => PostgresConnection().IsMatch(name.Text ?? "")),
        // With --one-database the client can skip the statement that starts the read-only transaction.
        SqlDialect.MySql => !read.Values("o").Any(),
        _ => SqliteFile().IsMatch(read.Operands[0].Text),
    };

    // Matches a database name, or a connection URI or keyword list that has only safe parameters.
    [GeneratedRegex(
        @"\A([^=?]*|(postgres(ql)?://[^?]*\?)?([ &]*(host|hostaddr|port|dbname|user|password|passfile|service|sslmode|sslrootcert|sslcert|sslkey|"
        + @"connect_timeout|application_name|target_session_attrs)=[^ \t\r\n\f\v&='\\]*)+ *)\z",
        RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex PostgresConnection();

    [GeneratedRegex(@"\A[^?]*(\?(&?(mode=ro|immutable=1))+)?\z", RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex SqliteFile();
}
