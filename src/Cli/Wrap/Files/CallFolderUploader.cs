using System.Formats.Tar;
using Cavra.Actors.Cli.Runbooks;
using Cavra.Actors.Cli.Runs.AdHoc.Folders;
using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Runbooks;
using InputFile = Cavra.Actors.Sessions.InputFile;

namespace Cavra.Actors.Cli.Wrap.Files;

/// <summary>Sends a call's files as the folder of its request. They keep their times, so that the real program decides what to copy.</summary>
internal sealed class CallFolderUploader(CallContext context, CallFiles files)
{
    private const int TarBlockBytes = 512;
    private const int MaxShownPaths = 20;
    private const UnixFileMode Readable = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    internal async Task AddToAsync(CommandOfHandRequest request)
    {
        if (files.Entries.Values.Where(file => file.Kind == CallFileKind.Content).Sum(file => file.Size) > InputFile.MaxFolderBytes)
            throw new CliFailureException($"the files are larger than {InputFile.MaxFolderBytes >> 20} MiB, so nothing was sent.");
        using var archive = FolderArchive.FromWriter(Pack, Path.GetTempPath(), InputFile.MaxBytes);
        await RunbookFolderUploader.UploadArchiveAsync(context.Api.Client, archive, context.Api.CancellationToken);
        if (files.Omitted.Count > 0)
            context.Notify($"not sent: {string.Join(", ", FolderOptions.Shorten(files.Omitted, MaxShownPaths))}");
        request.Folder = new CommandOfHandRequestFolder
        {
            Name = "files",
            Sha256 = archive.Sha256,
            Omitted = FolderOptions.Shorten(files.Omitted, CommandFolder.MaxListedPaths),
        };
        if (files.ExpectsChanges)
            request.Set("download", ApiValue.FromProperties([new("path", InputFile.StepFolderPath)]));
    }

    /// <summary>In GNU tar's format 1.0, the content is the map of a sparse file. This one has no data.</summary>
    private static PaxTarEntry CreatePlaceholder(string name, long size)
    {
        var text = size.ToString(CultureInfo.InvariantCulture);
        var map = Encoding.ASCII.GetBytes($"1\n{text}\n0\n".PadRight(TarBlockBytes, '\0'));
        KeyValuePair<string, string>[] attributes =
            [new("GNU.sparse.major", "1"), new("GNU.sparse.minor", "0"), new(FolderEntryAttributes.PlaceholderSize, text)];
        return new(TarEntryType.RegularFile, name, attributes) { DataStream = new MemoryStream(map) };
    }

    private static PaxTarEntry CreateEntry(string name, CallFile file) => file switch
    {
        { Kind: CallFileKind.Directory } => new(TarEntryType.Directory, name),
        { Kind: CallFileKind.Link } => new(TarEntryType.SymbolicLink, name)
        {
            LinkName = Path.GetRelativePath(Path.GetDirectoryName(file.FullPath)!, CallFile.Resolve(file.FullPath).FullName),
        },
        { Size: 0 } => new(TarEntryType.RegularFile, name),
        { Kind: CallFileKind.Placeholder } => CreatePlaceholder(name, file.Size),
        _ => new(TarEntryType.RegularFile, name) { DataStream = File.OpenRead(file.FullPath) },
    };

    private void Pack(Stream archive)
    {
        using (var writer = new TarWriter(archive, TarEntryFormat.Pax, leaveOpen: true))
        {
            foreach (var (name, file) in files.Entries)
            {
                var entry = CreateEntry(name, file);
                using var content = entry.DataStream;
                entry.ModificationTime = file.ChangedAt > DateTime.UnixEpoch ? new(file.ChangedAt) : DateTimeOffset.UnixEpoch;
                entry.Mode = file.Kind == CallFileKind.Directory ? Readable | UnixFileMode.UserExecute : Readable;
                writer.WriteEntry(entry);
            }
        }

        // Without entries, the writer omits the end of the archive.
        if (archive.Length == 0)
            archive.Write(new byte[2 * TarBlockBytes]);
    }
}
