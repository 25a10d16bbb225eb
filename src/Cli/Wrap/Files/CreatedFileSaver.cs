using System.Formats.Tar;
using Cavra.Actors.Cli.Copying;
using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Client;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Wrap.Files;

/// <summary>
/// Repeats on this machine what a command has done to its folder. It writes only at the call's destinations, and replaces or removes only
/// the files that the real program has seen as they still are.
/// </summary>
internal sealed class CreatedFileSaver(CallContext context, CallFiles files)
{
    private const UnixFileMode Permitted =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.OtherRead;

    internal async Task SaveAsync(long run)
    {
        // A killed call needs the download again, so the wrapper discards it.
        context.Folder.Update(ledger => ledger.Downloads.Add(run));
        await using var archive = await ReceiveAsync(run);
        try
        {
            foreach (var entry in ReadEntries(archive))
                Check(entry);
            foreach (var entry in ReadEntries(archive))
                await ApplyAsync(entry);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            throw new CliFailureException($"run {run} has completed, but its files were not all saved: {error.Message}");
        }
    }

    private static IEnumerable<TarEntry> ReadEntries(Stream archive)
    {
        archive.Position = 0;
        using var reader = new TarReader(archive, leaveOpen: true);
        while (reader.GetNextEntry() is { } entry)
            yield return entry;
    }

    private static bool IsRemoval(TarEntry entry) => entry is PaxTarEntry pax && pax.ExtendedAttributes.ContainsKey(FolderEntryAttributes.Removed);

    private async Task<FileStream> ReceiveAsync(long run)
    {
        var resource = $"{context.Api.Client.Executions[run].Path}/download";
        var summary = await context.Api.Api.SendAsync<ApiValue>(new(HttpMethod.Get, resource), context.Api.CancellationToken);
        var size = summary["size"].Number ?? 0;
        using var progress = new CopyProgressPrinter(context.Api.Context, "files", size);
        var archive = PrivateFile.CreateTemporary(Path.GetTempPath());
        if (await new ChunkClient(context.Api).ReceiveAsync(resource, archive, size, progress) == summary["sha256"].Text)
            return archive;
        await archive.DisposeAsync();
        throw CliFailureException.WithCode(ApiError.DigestMismatch, "the files do not match their hash, so nothing was saved.");
    }

    private void Check(TarEntry entry)
    {
        if (entry.Name.Split('/').Any(part => part is "" or "." or "..") || entry.EntryType is not (TarEntryType.RegularFile or TarEntryType.Directory))
            throw new InvalidDataException($"the worker has sent the invalid entry {entry.Name}.");
        var path = files.Paths.FromName(entry.Name);
        if (entry.EntryType == TarEntryType.Directory || IsRemoval(entry) || !files.IsDestination(path) || !Path.Exists(path))
            return;
        if (files.Entries.GetValueOrDefault(entry.Name) is not { Kind: not CallFileKind.Directory } seen || !seen.IsUnchanged())
            throw new IOException($"{path} is not as the command saw it, so no file was replaced. Move it away, and repeat the command.");
    }

    private async Task ApplyAsync(TarEntry entry)
    {
        var path = files.Paths.FromName(entry.Name);
        if (IsRemoval(entry))
            Remove(entry.Name);
        else if (entry.EntryType == TarEntryType.Directory && files.IsDestination(path))
            Directory.CreateDirectory(path);
        else if (files.IsDestination(path))
            await WriteAsync(entry, path);
        else if (entry.EntryType != TarEntryType.Directory)
            context.Notify($"warning: {entry.Name} was not saved, because the command does not name it");
    }

    private void Remove(string name)
    {
        if (!files.RemovesSources || files.Entries.GetValueOrDefault(name) is not { Kind: CallFileKind.Content or CallFileKind.Link } sent)
            return;
        if (sent.Kind == CallFileKind.Link || sent.IsUnchanged())
            File.Delete(sent.FullPath);
        else
            context.Notify($"warning: {sent.FullPath} has changed since it was sent, so it was not removed");
    }

    /// <summary>The file appears or changes only when its content is complete. An existing one keeps its mode.</summary>
    private async Task WriteAsync(TarEntry entry, string path)
    {
        if (OperatingSystem.IsWindows())
            throw new PlatformNotSupportedException();
        var directory = Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        var temporary = Path.Join(directory.FullName, $".cavra-download.{Guid.NewGuid():N}");
        var existing = CallFile.Resolve(path);
        var mode = (existing.Exists ? existing.UnixFileMode : entry.Mode) & Permitted;
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, UnixCreateMode = mode };
        try
        {
            await using (var file = new FileStream(temporary, options))
                await (entry.DataStream ?? Stream.Null).CopyToAsync(file, context.Api.CancellationToken);
            if (existing.Exists)
                File.SetUnixFileMode(temporary, existing.UnixFileMode & ~(UnixFileMode.SetUser | UnixFileMode.SetGroup));
            File.SetLastWriteTimeUtc(temporary, entry.ModificationTime.UtcDateTime);
            File.Move(temporary, path, overwrite: true);
        }
        finally
        {
            File.Delete(temporary);
        }
    }
}
