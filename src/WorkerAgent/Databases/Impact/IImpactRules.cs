using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.StepConnectors.Sql;
using Cavra.Actors.WorkerAgent.Databases.Engines;

namespace Cavra.Actors.WorkerAgent.Databases.Impact;

/// <summary>Finds out on one kind of server what changes to schemas, sessions and settings will affect.</summary>
internal interface IImpactRules
{
    /// <summary>Whether even a change that allows reads and writes locks its table for a moment.</summary>
    bool LocksBriefly { get; }

    SettingInspector Settings { get; }

    /// <summary>Warns about objects that belong to the write user, where a plain client would have left them with the application's user.</summary>
    IEnumerable<string> ListOwnerWarnings(string database, string writer, List<SqlStatement> statements);

    /// <summary>Returns null unless the statement changes or locks existing tables.</summary>
    SchemaStatement? ParseSchemaChange(SqlTerms terms);

    /// <summary>Returns the costs that other sessions notice when one step makes all of these changes to a table.</summary>
    List<SchemaCost> CombineCosts(List<SchemaCost> costs);

    CatalogReader CreateCatalog(SqlSession session);

    ISchemaCostEstimator CreateEstimator(CatalogReader catalog, CatalogReader monitor);

    SessionInspector CreateSessionInspector(CatalogReader catalog);
}
