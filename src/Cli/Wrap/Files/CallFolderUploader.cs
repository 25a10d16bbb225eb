using System.Formats.Tar;
using System.IO.Pipelines;
using System.Security.Cryptography;
using Cavra.Actors.Cli.Copying;
using Cavra.Actors.Cli.Runs.AdHoc.Folders;
using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks;
using FileCopy = Cavra.Actors.Sessions.FileCopy;
using InputFile = Cavra.Actors.Sessions.InputFile;
using UploadedFile = Cavra.Actors.Sessions.UploadedFile;

namespace Cavra.Actors.Cli.Wrap.Files;

/// <summary>Sends a call's files as the folder of its request. They keep their times, so that the real program decides what to copy.</summary>
internal sealed class CallFolderUploader(CallContext context, CallFiles files)
{
    private const int TarBlockBytes = 512;
    private const int MaxShownPaths = 20;
    private const int PipeSegmentBytes = 128 * 1024;
    private const UnixFileMode Readable = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    private readonly string _id = RandomNumberGenerator.GetHexString(UploadedFile.IdLength, lowercase: true);
    private bool _isSent;

    internal async Task AddToAsync(CommandOfHandRequest request)
    {
        if (files.Entries.Values.Where(file => file.Kind == CallFileKind.Content).Sum(file => file.Size) > FileCopy.MaxBytes)
            throw CreateTooLargeError();
        var (size, sha256) = await SendArchiveAsync();
        if (files.Omitted.Count > 0)
            context.Notify($"not sent: {string.Join(", ", FolderOptions.Shorten(files.Omitted, MaxShownPaths))}");
        var folder = new CommandOfHandRequestFolder
        {
            Name = "files",
            Sha256 = sha256,
            Omitted = FolderOptions.Shorten(files.Omitted, CommandFolder.MaxListedPaths),
        };
        folder.Set("id", _id);
        folder.Set("size", size);
        request.Folder = folder;
        if (files.ExpectsChanges)
            request.Set("download", ApiValue.FromProperties([new("path", InputFile.StepFolderPath)]));
    }

    /// <summary>Discards the archive before it expires. Call it only if no unfinished run needs it.</summary>
    internal Task ReleaseAsync() => _isSent ? new ChunkClient(context.Api).DiscardAsync(ChunkClient.GetUploadPath(_id)) : Task.CompletedTask;

    private static CliFailureException CreateTooLargeError() => new("the files are larger than 1 GiB, so nothing was sent.");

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

    /// <summary>Sends the archive while it is being packed, so it needs no temporary file.</summary>
    private async Task<(long Size, string Sha256)> SendArchiveAsync()
    {
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: FileCopy.ChunkBytes, minimumSegmentSize: PipeSegmentBytes));
        _ = Task.Run(() => PackInto(pipe.Writer), CancellationToken.None);
        await using var archive = pipe.Reader.AsStream();
        _isSent = true;
        try
        {
            var sent = await new ChunkClient(context.Api).SendAtMostAsync(_id, default, archive, FileCopy.MaxBytes, progress: null);
            return await archive.ReadAsync(new byte[1], context.Api.CancellationToken) == 0 ? sent : throw CreateTooLargeError();
        }
        catch
        {
            await ReleaseAsync();
            throw;
        }
    }

    private void PackInto(PipeWriter pipe)
    {
        try
        {
            Pack(pipe.AsStream(leaveOpen: true));
            pipe.Complete();
        }
        catch (Exception error)
        {
            // The reader throws it, so a partial archive never becomes a request.
            pipe.Complete(error);
        }
    }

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
        if (files.Entries.Count == 0)
            archive.Write(new byte[2 * TarBlockBytes]);
    }
}
