using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Wrap.Sql.Connections;

/// <summary>Remembers which database an address has selected, so that the calls of a loop need not list the inventory each time.</summary>
internal sealed class SelectedDatabaseCache(CallContext context, DatabaseAddress address)
{
    /// <summary>Short, because an admin can give the address to another database.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(2);

    private readonly string _path = Path.Combine(context.Folder.Root, $"database-{ComputeKey(context, address)}.json");

    internal InventoryDatabase? Find()
    {
        var file = new FileInfo(_path);
        var age = context.Console.Time.GetUtcNow().UtcDateTime - file.LastWriteTimeUtc;
        return file.Exists && age.Duration() < Lifetime ? InventoryDatabase.Parse(File.ReadAllText(_path)) : null;
    }

    internal void Save(InventoryDatabase database)
    {
        // Writing would create the folder again if the wrapper has ended meanwhile.
        if (context.Folder.IsWrapperRunning())
            PrivateFile.WriteAtomically(_path, database.ToJsonString());
    }

    private static string ComputeKey(CallContext context, DatabaseAddress address) =>
        WrappedCall.ComputeFingerprint(context.Settings.Id, [address.Engine.Title, address.ToString(), address.Name ?? ""]);
}
