using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Runbooks.Databases.Dumps;

namespace Cavra.Actors.Runbooks.Databases.Engines.Postgres;

/// <summary>PostgreSQL.</summary>
public sealed class PostgresEngine : SqlEngine
{
    public static readonly PostgresEngine Instance = new();

    public override string Name => "postgresql";

    public override string Title => "PostgreSQL";

    public override ImmutableArray<string> UrlSchemes { get; } = ["postgresql", "postgres"];

    public override ImmutableArray<string> UrlParameters =>
        ["sslmode", "sslrootcert", "channel_binding", "application_name", "connect_timeout", "options"];

    public override int DefaultPort => 5432;

    public override SqlDialect Dialect => SqlDialect.Postgres;

    public override (string Program, string Option) Client => ("psql", "-c");

    public override SqlScriptRules Scripts { get; } = new PostgresScriptRules();

    public override SqlStatementRules Statements { get; } = new PostgresStatementRules();

    public override RowChangeRules Rows { get; } = new PostgresRowRules();

    public override SqlPromptRules Prompt { get; } = new PostgresPromptRules();

    public override IGrantWriter Grants { get; } = new PostgresGrantWriter();

    public override DumpRules Dumps { get; } = new PostgresDumpRules();
}
