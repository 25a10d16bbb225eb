using Cavra.Actors.Runbooks.Databases.Engines.MySql;
using Cavra.Actors.Runbooks.Databases.Engines.Postgres;

namespace Cavra.Actors.Runbooks.Databases.Engines;

/// <summary>The known engines. Shared code reaches an engine only through this class.</summary>
public static class SqlEngines
{
    private static ImmutableArray<SqlEngine> _all = [MySqlEngine.Instance, PostgresEngine.Instance];

    public static ImmutableArray<SqlEngine> All => _all;

    /// <summary>Reads SQL whose database is not known yet, and the psql syntax that every engine accepts, such as <c>\copy</c>.</summary>
    public static SqlEngine Default => PostgresEngine.Instance;

    /// <summary>Adds an engine that another assembly defines. Call it before the first plan.</summary>
    public static void Register(SqlEngine engine) => ImmutableInterlocked.Update(ref _all, engines => engines.Add(engine));

    public static SqlEngine? FindByScheme(string scheme) => _all.FirstOrDefault(engine => engine.UrlSchemes.Contains(scheme));

    public static SqlEngine? FindByUrl(string url) => FindByScheme(url.Split("://", 2)[0]);

    /// <summary>Returns the engine of a validated URL.</summary>
    public static SqlEngine ForUrl(string url) => FindByUrl(url) ?? throw new InvalidOperationException("the database's URL has an unknown scheme");
}
