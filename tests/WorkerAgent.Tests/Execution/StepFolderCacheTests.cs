using Cavra.Actors.Identity;
using Cavra.Actors.Testing;
using Cavra.Actors.WorkerAgent.Execution.Folders;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

public sealed class StepFolderCacheTests : IDisposable
{
    private const int ArchiveBytes = 100_000;
    private static readonly TenantId Tenant = new("demo");
    private static readonly Poller Poller = new(TimeSpan.FromSeconds(30), TimeSpan.FromMilliseconds(5));
    private readonly string _data = Directory.CreateTempSubdirectory("cavra-cache-").FullName;
    private readonly ManualTimeProvider _time = new();
    private readonly List<string> _downloads = [];

    [Fact]
    public async Task Acquire_OverSizeLimit_EvictsLeastRecentlyUsedFolder()
    {
        var cache = CreateCache(maxArchives: 2);

        foreach (var digest in new[] { "a", "b", "a", "c", "a", "b" })
            await UseAsync(cache, digest);

        _downloads.ShouldBe(["a", "b", "c", "b"]);
        ListEntries().Length.ShouldBe(2);
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(10, long.MaxValue)]
    public async Task Release_NoRoom_DeletesFolderAfterItsLastUser(int maxArchives, long minFreeBytes)
    {
        var cache = CreateCache(maxArchives, minFreeBytes);
        var held = await AcquireAsync(cache, "a");

        await UseAsync(cache, "a");
        await UseAsync(cache, "b");

        ListEntries().ShouldBe([held.Root]);
        cache.Release(held);
        ListEntries().ShouldBeEmpty();
    }

    [Fact]
    public async Task Folder_UnusedForADay_IsDeleted()
    {
        var cache = CreateCache();
        await UseAsync(cache, "a");
        _time.Advance(TimeSpan.FromHours(2));
        var recent = await UseAsync(cache, "b");

        _time.Advance(StepFolderCache.IdleLifetime - TimeSpan.FromHours(1));

        await Poller.UntilAsync(() => ListEntries().Length == 1);
        ListEntries().ShouldBe([recent.Root]);
    }

    [Fact]
    public async Task Acquire_WhileAnotherStepDownloads_SharesTheDownload()
    {
        var (cache, gate) = (CreateCache(), new TaskCompletionSource());
        var first = cache.AcquireAsync(Tenant, "a", async path =>
        {
            await gate.Task;
            await File.WriteAllTextAsync(path, "first");
        }, CancellationToken.None);
        var second = AcquireAsync(cache, "a");

        gate.SetResult();

        (await second).ShouldBeSameAs(await first);
        _downloads.ShouldBeEmpty();
    }

    [Fact]
    public async Task Acquire_DownloadFails_LeavesNothing()
    {
        var cache = CreateCache();

        await Should.ThrowAsync<IOException>(() => cache.AcquireAsync(Tenant, "a", async path =>
        {
            await File.WriteAllTextAsync(path, "half");
            throw new IOException("digest mismatch");
        }, CancellationToken.None));

        ListEntries().ShouldBeEmpty();
        new FileInfo((await UseAsync(cache, "a")).ArchivePath).Length.ShouldBe(ArchiveBytes);
    }

    [Theory]
    [InlineData("archive deleted")]
    [InlineData("file edited")]
    [InlineData("file added")]
    [InlineData("cache deleted")]
    public async Task Acquire_FilesChangedOnDisk_DownloadsAgain(string change)
    {
        var cache = CreateCache();
        var entry = await AcquireAsync(cache, "a");
        var unpacked = (await entry.GetUnpackedPathAsync(UnpackAsync, CancellationToken.None))!;
        cache.Release(entry);
        await UseAsync(cache, "a");
        _downloads.ShouldBe(["a"]);

        if (change == "archive deleted") File.Delete(entry.ArchivePath);
        else if (change == "cache deleted") Directory.Delete(Path.GetDirectoryName(entry.Root)!, recursive: true);
        else await File.WriteAllTextAsync(Path.Combine(unpacked, change == "file edited" ? ".site.yml" : "new.yml"), "edit");
        var replacement = await UseAsync(cache, "a");

        _downloads.ShouldBe(["a", "a"]);
        ListEntries().ShouldBe([replacement.Root]);
    }

    [Fact]
    public async Task GetUnpackedPath_Canceled_DeletesPartialCopyAndRetries()
    {
        var entry = await AcquireAsync(CreateCache(), "a");

        await Should.ThrowAsync<OperationCanceledException>(() => entry.GetUnpackedPathAsync(
            async path => await UnpackAsync(path) ? throw new OperationCanceledException() : false, CancellationToken.None));

        Directory.GetDirectories(entry.Root, "unpacked-*").ShouldBeEmpty();
        (await entry.GetUnpackedPathAsync(UnpackAsync, CancellationToken.None)).ShouldNotBeNull();
    }

    [Fact]
    public async Task Restart_DeletesFoldersOfThePreviousProcess()
    {
        await AcquireAsync(CreateCache(), "a");

        var entry = await UseAsync(CreateCache(), "a");

        _downloads.ShouldBe(["a", "a"]);
        await Poller.UntilAsync(() => ListEntries().SequenceEqual([entry.Root]));
    }

    public void Dispose() => Directory.Delete(_data, recursive: true);

    private static async Task<bool> UnpackAsync(string path)
    {
        var file = Path.Combine(Directory.CreateDirectory(path).FullName, ".site.yml");
        await File.WriteAllTextAsync(file, "play");
        File.SetLastWriteTimeUtc(file, DateTime.UnixEpoch);
        Directory.CreateSymbolicLink(Path.Combine(path, "loop"), ".");
        File.CreateSymbolicLink(Path.Combine(path, "dangling"), "missing");
        return true;
    }

    private StepFolderCache CreateCache(int maxArchives = 10, long minFreeBytes = 0) =>
        new(_data, maxArchives * ArchiveBytes * 11L / 10, _time) { MinFreeBytes = minFreeBytes };

    private string[] ListEntries() => Directory.GetDirectories(Path.Combine(_data, "folder-cache"));

    private Task<CachedStepFolder> AcquireAsync(StepFolderCache cache, string digest) => cache.AcquireAsync(Tenant, digest, path =>
    {
        _downloads.Add(digest);
        return File.WriteAllBytesAsync(path, new byte[ArchiveBytes]);
    }, CancellationToken.None);

    private async Task<CachedStepFolder> UseAsync(StepFolderCache cache, string digest)
    {
        var entry = await AcquireAsync(cache, digest);
        cache.Release(entry);
        _time.Advance(TimeSpan.FromSeconds(1));
        return entry;
    }
}
