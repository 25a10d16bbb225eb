using Cavra.Actors.Importers.Inventories;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>The files in an inventory's directory on this machine.</summary>
internal sealed class LocalInventoryFileSystem(CliContext context, string root) : IInventoryFileSystem
{
    public Task<InventoryEntryKind> GetKindAsync(string path)
    {
        var fullPath = Path.Combine(root, path);
        try
        {
            var isDirectory = File.GetAttributes(fullPath).HasFlag(FileAttributes.Directory);
            var isBrokenLink = File.ResolveLinkTarget(fullPath, returnFinalTarget: true) is { } target && !isDirectory && !target.Exists;
            return Task.FromResult(isDirectory ? InventoryEntryKind.Directory : isBrokenLink ? InventoryEntryKind.Missing : InventoryEntryKind.File);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            var isMissing = e is FileNotFoundException or DirectoryNotFoundException;
            return Task.FromResult(isMissing ? InventoryEntryKind.Missing : InventoryEntryKind.Unreadable);
        }
    }

    public Task<IReadOnlyList<string>?> ListAsync(string path)
    {
        try
        {
            return Task.FromResult<IReadOnlyList<string>?>(
                [.. new DirectoryInfo(Path.Combine(root, path)).EnumerateFileSystemInfos().Select(entry => entry.Name)]);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return Task.FromResult<IReadOnlyList<string>?>(null);
        }
    }

    public async Task<byte[]?> ReadAsync(string path)
    {
        try
        {
            return await UserTextFileReader.ReadBytesAsync(context, Path.Combine(root, path), HostFile.MaxBytes, "", context.CancellationToken);
        }
        catch (CliFailureException)
        {
            return null;
        }
    }
}
