using System.Formats.Tar;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Folders;

/// <summary>Builds a <see cref="FolderIndex"/> from a tar archive of any size, in one pass and with bounded memory.</summary>
public sealed class FolderIndexReader
{
    private const int MaxFileBytes = 1 << 20;
    private const int MaxScriptBytes = 32 << 20;
    private const int MaxEntries = 100_000;
    private const int MaxLinkDepth = 8;

    private readonly List<FolderFile> _files = [];
    private readonly List<(string Path, string Target)> _links = [];
    private long _scriptBytes;
    private long _dataBytes;

    private FolderIndexReader()
    {
    }

    public static async Task<FolderIndex> ReadAsync(Stream archive, CancellationToken cancellationToken)
    {
        var reader = new FolderIndexReader();
        try
        {
            await reader.ReadEntriesAsync(archive, cancellationToken);
        }
        catch (Exception error) when (error is InvalidDataException or EndOfStreamException or FormatException or ArgumentException
            or OverflowException or NotSupportedException)
        {
            // The worker refuses a damaged archive, so none of it runs.
        }

        reader.AddLinkedFiles();
        return new(reader._files);
    }

    private async Task ReadEntriesAsync(Stream archive, CancellationToken cancellationToken)
    {
        await using var tar = new TarReader(archive, leaveOpen: true);
        for (var count = 0; count < MaxEntries && await tar.GetNextEntryAsync(copyData: false, cancellationToken) is { } entry; count++)
        {
            var path = FolderContent.Normalize(entry.Name);
            if (entry.EntryType is TarEntryType.SymbolicLink)
            {
                _links.Add((path, FolderContent.Normalize($"{path}/../{entry.LinkName}")));
            }
            else if (entry.EntryType is TarEntryType.HardLink)
            {
                _links.Add((path, FolderContent.Normalize(entry.LinkName)));
            }
            else if (entry.DataStream is { } data)
            {
                var start = new byte[Math.Min(entry.Length, MaxFileBytes)];
                await data.ReadExactlyAsync(start, cancellationToken);
                AddFile(new(path, start, entry.Mode.HasFlag(UnixFileMode.UserExecute), IsCut: entry.Length > start.Length));
            }
        }
    }

    private void AddFile(FolderFile file)
    {
        var binaryStart = file.Content.AsSpan().IndexOf((byte)0);
        if (binaryStart >= 0 && file.Shebang is null && file.Extension is not (".sh" or ".bash"))
            return;
        if (binaryStart >= 0 || file.IsCut)
        {
            var text = binaryStart < 0 ? file.Content : file.Content[..binaryStart];
            file = file with { Content = text[..(Array.LastIndexOf(text, (byte)'\n') + 1)], IsCut = true };
        }

        if (file.IsShellScript)
        {
            _scriptBytes += file.Content.Length;
            _files.Add(_scriptBytes <= MaxScriptBytes ? file : file with { Content = "#!/bin/sh\n"u8.ToArray(), IsCut = true });
        }
        else if (_dataBytes + file.Content.Length <= InputFile.MaxBytes)
        {
            _dataBytes += file.Content.Length;
            _files.Add(file);
        }
    }

    private void AddLinkedFiles()
    {
        var files = _files.ToLookup(file => file.Path, StringComparer.Ordinal);
        var targets = _links.ToLookup(link => link.Path, link => link.Target, StringComparer.Ordinal);
        foreach (var (path, first) in _links)
        {
            var target = first;
            for (var depth = 0; depth < MaxLinkDepth && targets[target].LastOrDefault() is { } next; depth++)
                target = next;
            if (files[target].LastOrDefault() is { } file)
                _files.Add(file with { Path = path });
        }
    }
}
