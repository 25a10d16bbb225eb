using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Installation.Files;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.Evidence.Anchors;

/// <summary>
/// The append-only file of checkpoints (<see cref="AnchorLine"/>), outside the database: who rewrites history there cannot rewrite it here. One
/// process writes a file at a time; further processes on the same data directory write <c>anchor-2.log</c> and so on. Not safe for concurrent calls.
/// </summary>
public sealed class AnchorFile : IDisposable
{
    private const int FileLimit = 64;
    private const int TailBytes = 4 * AnchorLine.LengthLimit;

    private readonly SafeFileHandle _lock;
    private readonly SafeFileHandle _handle;
    private long _number;
    private string _previous;

    private AnchorFile(string path, SafeFileHandle held, SafeFileHandle handle, AnchorLine? last)
    {
        (FilePath, _lock, _handle) = (path, held, handle);
        (_number, _previous, Last) = (last?.Number ?? 0, last?.Hash ?? AnchorLine.Genesis, last?.At);
    }

    /// <summary>Where it is.</summary>
    public string FilePath { get; }

    /// <summary>When the last line of an earlier process was written; null in a new file.</summary>
    public DateTimeOffset? Last { get; }

    /// <summary>The files of a data directory.</summary>
    public static IEnumerable<string> All(DataDirectory data) => Enumerable.Range(1, FileLimit).Select(n => NameOf(data, n)).Where(File.Exists);

    /// <summary>Opens the data directory's file (the first that no other process holds), ready to go on after its last line.</summary>
    /// <exception cref="IOException">It cannot be opened.</exception>
    /// <exception cref="InvalidDataException">It has content and no whole line at its end: it is not an anchor file.</exception>
    public static AnchorFile Open(DataDirectory data)
    {
        for (var number = 1; number <= FileLimit; number++)
        {
            var path = NameOf(data, number);
            PrivateFile.CreateFolder(Path.GetDirectoryName(path)!);
            if (AppendOnly.Lock(path + ".lock") is not { } held) continue;
            SafeFileHandle? handle = null;
            try
            {
                handle = AppendOnly.Open(path);
                return new AnchorFile(path, held, handle, LastLine(path, handle));
            }
            catch
            {
                handle?.Dispose();
                held.Dispose();
                throw;
            }
        }

        throw new IOException($"all {FileLimit} anchor files under {data.Root} are in use by other processes");
    }

    /// <summary>Writes one line for each batch of heads, all of them in one go; they are on the disk when it returns.</summary>
    /// <exception cref="IOException">The disk is full or broken. The file has to be opened anew.</exception>
    /// <exception cref="EvidenceSigningException">A line was not signed. Nothing was written, and the file can still be used.</exception>
    public async Task<ImmutableArray<AnchorLine>> AppendAsync(
        ISigningKey key, IReadOnlyList<ImmutableArray<AnchoredHead>> batches, DateTimeOffset at, CancellationToken cancellationToken)
    {
        var lines = ImmutableArray.CreateBuilder<AnchorLine>(batches.Count);
        var text = new StringBuilder();
        var (number, previous) = (_number, _previous);
        foreach (var heads in batches)
        {
            var line = await AnchorLine.SignAsync(key, ++number, at, previous, heads, cancellationToken);
            previous = line.Hash;
            lines.Add(line);
            text.Append(line.Text).Append('\n');
        }

        AppendOnly.Write(_handle, Encoding.UTF8.GetBytes(text.ToString()), FilePath);
        (_number, _previous) = (number, previous);
        return lines.MoveToImmutable();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _handle.Dispose();
        _lock.Dispose();
    }

    private static string NameOf(DataDirectory data, int number) =>
        Path.Combine(data.Anchors, number == 1 ? "anchor.log" : string.Create(CultureInfo.InvariantCulture, $"anchor-{number}.log"));

    private static AnchorLine? LastLine(string path, SafeFileHandle handle)
    {
        var length = RandomAccess.GetLength(handle);
        if (length == 0)
        {
            AppendOnly.SyncFolder(Path.GetDirectoryName(path)!);
            return null;
        }

        var tail = new byte[Math.Min(length, TailBytes)];
        var read = RandomAccess.Read(handle, tail, length - tail.Length);

        // A line that a crash left torn was never told to anybody. It stays (nothing is ever removed), and is passed over.
        if (tail[read - 1] != (byte)'\n') AppendOnly.Write(handle, "\n"u8, path);
        var last = Encoding.UTF8.GetString(tail, 0, read).Split('\n').Reverse().Select(AnchorLine.Parse).FirstOrDefault(l => l is not null);
        if (last is null && length > AnchorLine.LengthLimit)
            throw new InvalidDataException(
                $"{path} does not end with a valid checkpoint. Move the file to a safe place. Cavra creates a new file at the next startup.");
        return last;
    }
}
