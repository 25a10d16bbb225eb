using Cavra.Actors.CommandAnalysis.Sql;
using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.StepConnectors.Sql;

namespace Cavra.Actors.Runbooks.Databases.Engines;

/// <summary>The effects of an engine's statements, as far as their text tells. Keywords and names are passed in lowercase.</summary>
public class SqlStatementRules
{
    /// <summary>Whether changes can remain after a failed step, because some statements or tables have no transactions.</summary>
    public virtual bool CanFailPartway => true;

    public virtual bool SupportsOwnerRole => false;

    /// <summary>Returns the kind of a statement that is not a proven read and does not control the transaction.</summary>
    public virtual SqlStatementKind Classify(string[] words, string text) => SqlStatementKind.Compound;

    /// <summary>Returns whether the server reports the rows of a statement that is not a proven read, and can still roll them back.</summary>
    public virtual bool HasRowCount(string[] keywords, string text) =>
        keywords is ["insert" or "update" or "delete" or "merge" or "replace", ..];

    /// <summary>Returns whether a script has a block or call that can commit part of its work.</summary>
    public virtual bool MayCommit(ImmutableArray<string> statements) => false;

    /// <summary>Returns whether SQL that looks like a query calls a built-in function that needs the write user.</summary>
    public virtual bool IsAction(string sql) => false;

    /// <summary>Returns the role as which one of a step's statements runs, or null for the write user.</summary>
    public virtual Func<SqlStatement, string?> CreateRoleSelector(PlannedDatabase database, ImmutableArray<SqlStatement> statements) => _ => null;

    /// <summary>Returns a query that represents a <c>SET</c> in the analysis, or null if a read cannot have that setting.</summary>
    /// <param name="tokens">The assignment, without <c>SET</c> and its scope.</param>
    /// <param name="text">The same part as written.</param>
    internal virtual string? ToQuery(List<SqlToken> tokens, string text) => null;
}
