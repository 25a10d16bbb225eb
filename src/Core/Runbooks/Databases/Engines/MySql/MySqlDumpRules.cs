using Cavra.Actors.Runbooks.Databases.Dumps;

namespace Cavra.Actors.Runbooks.Databases.Engines.MySql;

public sealed class MySqlDumpRules : DumpRules
{
    private const string Others = "r,result-file= w,where= B,databases tables single-transaction opt skip-opt N,no-set-names X,xml compatible= "
        + "default-character-set= ignore-table= ignore-table-data= max-allowed-packet= net-buffer-length= set-gtid-purged= f,force ";

    /// <summary>Each can have a value such as <c>false</c>, or the prefix <c>skip-</c>.</summary>
    private const string Switches = """
        add-drop-database add-drop-table add-drop-trigger add-locks allow-keywords column-statistics i,comments compact c,complete-insert
        C,compress a,create-options K,disable-keys dump-date E,events e,extended-insert flush-privileges hex-blob insert-ignore l,lock-tables
        no-autocommit n,no-create-db t,no-create-info d,no-data y,no-tablespaces order-by-primary q,quick Q,quote-names replace R,routines
        set-charset triggers tz-utc v,verbose
        """;

    public override ImmutableArray<string> Programs { get; } = ["mysqldump", "mariadb-dump"];

    public override string OptionTable { get; } =
        Others + string.Join(' ', Switches.ReplaceLineEndings(" ").Split(' ').Select(word => $"{word}? skip-{word.Split(',')[^1]}"));

    public override string FileOption => "result-file";

    /// <summary>Returns the last setting of a switch, or null if the command has none.</summary>
    public static bool? FindSwitch(DumpCommand dump, string name)
    {
        if (dump.Options.LastOrDefault(option => option.Name == name || option.Name == "skip-" + name) is not { } last)
            return null;
        return last.Name == name && last.Value?.ToLowerInvariant() is not ("0" or "false" or "off");
    }

    public override IEnumerable<string> ListDatabases(DumpCommand dump) =>
        dump.Has("databases") && !dump.Has("tables") ? dump.Operands : dump.Operands.Take(1);

    public override string? FindProblem(DumpCommand dump)
    {
        if (FindSwitch(dump, "lock-tables") == true)
            return "A dump cannot block writes with --lock-tables. It always uses --single-transaction.";

        // The program appends the text to its query, where INTO OUTFILE would write a file on the server.
        var queries = dump.Options.Where(option => option.Name == "where").Select(option => $"SELECT * FROM t WHERE {option.Value}");
        return queries.All(IsOneRead) ? null : "--where must be a condition that calls only known functions.";
    }

    private static bool IsOneRead(string query) =>
        SqlScript.SplitText(query, MySqlEngine.Instance).Length == 1 && SqlScript.IsProvenRead(query, MySqlEngine.Instance);
}
