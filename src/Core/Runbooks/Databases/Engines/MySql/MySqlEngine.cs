using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Runbooks.Databases.Dumps;

namespace Cavra.Actors.Runbooks.Databases.Engines.MySql;

/// <summary>MySQL and MariaDB.</summary>
public sealed class MySqlEngine : SqlEngine
{
    public static readonly MySqlEngine Instance = new();

    public override string Name => "mysql";

    public override string Title => "MySQL or MariaDB";

    public override ImmutableArray<string> UrlSchemes { get; } = ["mysql", "mariadb"];

    public override ImmutableArray<string> UrlParameters => ["sslmode", "ssl-mode", "sslrootcert", "ssl-ca", "application_name", "connect_timeout"];

    public override int DefaultPort => 3306;

    public override SqlDialect Dialect => SqlDialect.MySql;

    public override (string Program, string Option) Client => ("mysql", "-e");

    public override SqlScriptRules Scripts { get; } = new MySqlScriptRules();

    public override SqlStatementRules Statements { get; } = new MySqlStatementRules();

    public override RowChangeRules Rows { get; } = new MySqlRowRules();

    public override SqlPromptRules Prompt { get; } = new MySqlPromptRules();

    public override IGrantWriter Grants { get; } = new MySqlGrantWriter();

    public override DumpRules Dumps { get; } = new MySqlDumpRules();
}
