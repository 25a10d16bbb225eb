using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Cli.Wrap.Processes;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Wrap.Sql.Connections;

/// <summary>Finds the one database of the inventory that a client's address means.</summary>
internal static class DatabaseSelector
{
    private const int MaxListedNames = 10;

    /// <summary>For a database on loopback that is not in the inventory, this replaces the process with the real program.</summary>
    internal static async Task<InventoryDatabase> SelectAsync(CallContext context, DatabaseAddress address, string program, string[] words)
    {
        var cache = new SelectedDatabaseCache(context, address);
        if (cache.Find() is { } recent)
            return recent;

        var call = context.Api;
        var inventory = await call.Client.Databases.ListAsync(new() { Limit = 200 }, call.CancellationToken).ToListAsync(call.CancellationToken);
        var database = Select(inventory, address, isServerLocal: new Uri(context.Settings.Api).IsLoopback)
            ?? throw RealPrograms.Execute(context.Console, program, words);
        cache.Save(database);
        return database;
    }

    /// <summary>Returns null if the call is for the real program.</summary>
    /// <param name="isServerLocal">Whether Cavra's server is known to run on this machine.</param>
    /// <exception cref="CliFailureException">The address means no database, or several.</exception>
    internal static InventoryDatabase? Select(IEnumerable<InventoryDatabase> inventory, DatabaseAddress address, bool isServerLocal)
    {
        var candidates = inventory.Where(database => DatabaseAddress.FromUrl(database.Url)?.Engine == address.Engine).ToList();
        var matches = candidates.FindAll(database => HasAddress(database, address));
        if (matches.Count == 0 && address.IsLoopback)
            return null;
        if (matches.Count == 0)
            matches = candidates.FindAll(database => HasName(database, address));
        if (matches.Count == 0)
        {
            throw new CliFailureException(
                $"no database has the address {address}, so nothing was sent. `{CliExecutable.Name} db list` shows them: {FormatNames(candidates)}");
        }

        if (matches is [var only] && (isServerLocal || !address.IsLoopback))
            return only;
        var problem = matches.Count > 1 ? "several databases" : "a database on this machine, or one on a worker's";
        throw new CliFailureException($"{address} can mean {problem}, so nothing was sent. Use Cavra's name as the host: {FormatNames(matches)}");
    }

    /// <summary>A database with a jump host never matches a loopback address, which in its URL refers to that host.</summary>
    private static bool HasAddress(InventoryDatabase database, DatabaseAddress address)
    {
        var own = DatabaseAddress.FromUrl(database.Url)!;
        var name = address.Name ?? address.DefaultName ?? own.Name;
        return own.HasServerOf(address) && name == own.Name && (!own.IsLoopback || string.IsNullOrEmpty(database.JumpHost));
    }

    private static bool HasName(InventoryDatabase database, DatabaseAddress address)
    {
        var own = DatabaseAddress.FromUrl(database.Url)!;
        var hasOtherPort = address.Port != own.Port && address.Port != address.Engine.DefaultPort;
        return database.Name == address.Host && !hasOtherPort && (address.Name ?? own.Name) == own.Name;
    }

    private static string FormatNames(List<InventoryDatabase> databases) => databases.Count == 0
        ? "none"
        : string.Join(", ", databases.Take(MaxListedNames).Select(database => $"{database.Name} ({DatabaseAddress.FromUrl(database.Url)})"));
}
