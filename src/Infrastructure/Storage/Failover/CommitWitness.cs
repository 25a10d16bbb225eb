using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Cavra.Actors.Identity;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.Storage.Failover;

/// <summary>A run's last event, as a server saw it in the database.</summary>
/// <param name="Number">The position among all heads that the server has recorded, from 1.</param>
/// <param name="IsOwnCommit">False if the server only read the event, which may be much older.</param>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct WitnessedHead(long Number, long Session, long Seq, bool IsOwnCommit);

/// <summary>Identifies an audit entry. Another timeline can use the same ID again.</summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct AuditMark(long Id, long Ticks);

/// <summary>
/// Remembers a server's latest commits outside the database, in a ring that is mirrored to a file. The file is never synced, so it
/// survives the process but not the machine: after a reboot, the witness has a new ID and cannot vouch for the old one.
/// </summary>
internal sealed class CommitWitness : IDisposable
{
    internal const int MaxHeads = 16_384;
    private const int MaxServersPerDirectory = 64;
    private const string BootIdPath = "/proc/sys/kernel/random/boot_id";

    private readonly Lock _lock = new();
    private readonly WitnessedHead[] _heads = new WitnessedHead[MaxHeads];
    private readonly SafeFileHandle _file;
    private Header _header;
    private long _count;

    internal CommitWitness(string directory, Guid installation)
    {
        _file = OpenUnusedFile(directory);
        RandomAccess.Read(_file, MemoryMarshal.AsBytes(new Span<Header>(ref _header)), 0);
        var isIntact = _header.Installation == installation && RandomAccess.GetLength(_file) == GetOffset(MaxHeads);
        if (isIntact) RandomAccess.Read(_file, MemoryMarshal.AsBytes(_heads.AsSpan()), GetOffset(0));
        else _header = default;

        var boot = File.Exists(BootIdPath) ? Guid.Parse(File.ReadAllText(BootIdPath)) : Guid.NewGuid();
        if (_header.Boot != boot) _header = _header with { Id = Guid.NewGuid(), Boot = boot, Installation = installation };
        _count = Math.Max(_header.Forgotten, _heads.Max(head => head.Number));
        Write<WitnessedHead>(_heads, GetOffset(0));
        Write([_header], 0);
    }

    internal Guid Id => _header.Id;

    /// <summary>The timeline on which the commits were last found, or 0.</summary>
    internal long Timeline => _header.Timeline;

    /// <summary>The newest audit entry that the server has seen. It stands for the commits that belong to no run.</summary>
    internal AuditMark Audit => _header.Audit;

    internal void RecordHead(SessionId session, long seq, bool isOwnCommit)
    {
        lock (_lock)
        {
            var slot = (int)(_count++ % MaxHeads);
            _heads[slot] = new(_count, session.Value, seq, isOwnCommit);
            Write([_heads[slot]], GetOffset(slot));
        }
    }

    internal void RecordPosition(long timeline, AuditMark audit)
    {
        lock (_lock) SaveHeader(_header with { Timeline = timeline, Audit = audit });
    }

    /// <summary>Returns the remembered heads, oldest first, and whether there were earlier ones.</summary>
    internal (List<WitnessedHead> Heads, bool HasForgotten) ListHeads()
    {
        lock (_lock)
        {
            var heads = _heads.Where(head => head.Number > _header.Forgotten).OrderBy(head => head.Number).ToList();
            return (heads, heads.Count < _count);
        }
    }

    /// <summary>Forgets everything after a loss, so that the next failover does not report it again.</summary>
    internal void Forget()
    {
        lock (_lock) SaveHeader(_header with { Forgotten = _count, Audit = default });
    }

    public void Dispose()
    {
        lock (_lock) _file.Dispose();
    }

    private static long GetOffset(int slot) => Unsafe.SizeOf<Header>() + ((long)slot * Unsafe.SizeOf<WitnessedHead>());

    private static SafeFileHandle OpenUnusedFile(string directory)
    {
        Directory.CreateDirectory(directory);
        for (var number = 1; ; number++)
        {
            try
            {
                return File.OpenHandle(Path.Combine(directory, $"witness-{number}"), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
            }
            catch (IOException) when (number < MaxServersPerDirectory)
            {
                // Another server with the same data directory has this file.
            }
        }
    }

    private void SaveHeader(Header header)
    {
        if (header == _header) return;
        _header = header;
        Write([header], 0);
    }

    private void Write<T>(ReadOnlySpan<T> values, long offset)
        where T : struct
    {
        if (_file.IsClosed) return;
        try
        {
            RandomAccess.Write(_file, MemoryMarshal.AsBytes(values), offset);
        }
        catch (IOException)
        {
            // Continue in memory. The next process must not vouch with an incomplete file.
            using (_file) RandomAccess.SetLength(_file, 0);
        }
    }

    /// <param name="Forgotten">The number of the last head that no longer counts.</param>
    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Header(Guid Id, Guid Boot, Guid Installation, long Timeline, long Forgotten, AuditMark Audit);
}
