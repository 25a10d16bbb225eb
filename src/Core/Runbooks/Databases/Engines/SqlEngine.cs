using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Runbooks.Databases.Dumps;

namespace Cavra.Actors.Runbooks.Databases.Engines;

/// <summary>
/// Everything that planning and the CLI know about one kind of database server. The rules default to standard SQL without previews, so an
/// engine overrides only what differs. Its counterpart in the worker is a <c>DatabaseDriver</c>.
/// </summary>
public abstract class SqlEngine
{
    /// <summary>The value of a database's <c>engine</c> field, which is also a URL scheme.</summary>
    public abstract string Name { get; }

    /// <summary>The name in messages.</summary>
    public abstract string Title { get; }

    public virtual ImmutableArray<string> UrlSchemes => [Name];

    public virtual ImmutableArray<string> UrlParameters => ["sslmode", "sslrootcert", "application_name", "connect_timeout"];

    public abstract int DefaultPort { get; }

    public abstract SqlDialect Dialect { get; }

    /// <summary>The command-line client and its option for SQL. Policy sees a step's SQL as such a call.</summary>
    public abstract (string Program, string Option) Client { get; }

    public virtual SqlScriptRules Scripts { get; } = new();

    public virtual SqlStatementRules Statements { get; } = new();

    public virtual RowChangeRules Rows { get; } = new();

    public virtual SqlPromptRules Prompt { get; } = new();

    /// <summary>Null if admins must create the users without help.</summary>
    public virtual IGrantWriter? Grants => null;

    /// <summary>Null if workers cannot dump the engine's databases.</summary>
    public virtual DumpRules? Dumps => null;
}
