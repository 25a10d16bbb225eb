using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Databases;

/// <summary>The facts about a database that depend on its engine.</summary>
public static class DatabaseExtensions
{
    public static SqlEngine GetEngine(this InventoryDatabase database) => SqlEngines.ForUrl(database.Url);

    public static SqlEngine GetEngine(this PlannedDatabase database) => SqlEngines.ForUrl(database.Url);

    /// <summary>Returns the name that the database has on its server.</summary>
    public static string GetServerName(this PlannedDatabase database) => Uri.UnescapeDataString(new Uri(database.Url).AbsolutePath.TrimStart('/'));

    /// <summary>Returns the server as <c>host:port</c>.</summary>
    public static string FormatEndpoint(this PlannedDatabase database) =>
        string.Create(CultureInfo.InvariantCulture, $"{new Uri(database.Url).Host}:{database.ToHost().Port}");

    /// <summary>Returns the server as the last hop of an SSH route. Nothing logs in to it.</summary>
    public static PlannedHost ToHost(this PlannedDatabase database) => new()
    {
        Name = database.Name + ".database",
        Address = new Uri(database.Url).IdnHost,
        Port = new Uri(database.Url).Port is > 0 and var port ? port : database.GetEngine().DefaultPort,
        User = "none",
        KeyCredential = "",
        HostKeys = [],
        Jump = database.Jump,
    };
}
