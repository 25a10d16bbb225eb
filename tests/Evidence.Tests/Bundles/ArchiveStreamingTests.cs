using System.IO.Compression;
using System.Security.Cryptography;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Evidence.Verification;

namespace Cavra.Actors.Evidence.Tests.Bundles;

/// <summary>Tests writing and receiving an archive piece by piece.</summary>
public sealed class ArchiveStreamingTests : IDisposable
{
    private readonly EvidenceFixture _evidence = new();

    public void Dispose() => _evidence.Dispose();

    [Fact]
    public async Task Writer_DisposedBeforeManifest_LeavesNoReadableArchive()
    {
        using var output = new MemoryStream();
        await using (var archive = await SignedZipWriter.CreateAsync(output, DateTimeOffset.UnixEpoch.AddYears(50), default, isPrecompressed: true))
        {
            await archive.AddMemberAsync(EvidenceMemberNames.GetBundleName(7), await _evidence.CreateBundleAsync(), default);
            await archive.AddMemberAsync(EvidenceMemberNames.SessionList, RandomNumberGenerator.GetBytes(100_000), default);
        }

        output.Length.ShouldBeGreaterThan(100_000);
        Should.Throw<InvalidDataException>(() =>
        {
            using var zip = new ZipArchive(new MemoryStream(output.ToArray()));
            _ = zip.Entries.Count;
        });
    }

    [Fact]
    public async Task Verify_ArchiveEndsAfterAnyBundle_IsTampered()
    {
        var archive = await _evidence.CreateArchiveAsync(7, 8, 9);
        const int EndRecordLength = 22;
        var bundleEnds = Enumerable.Range(0, archive.Length - EndRecordLength)
            .Where(at => archive.AsSpan(at).StartsWith("PK\u0005\u0006"u8)).Select(at => at + EndRecordLength).ToList();

        bundleEnds.Count.ShouldBe(3);
        foreach (var end in bundleEnds)
        {
            using var truncated = new MemoryStream(archive[..end]);
            EvidenceVerifier.Verify(truncated, [_evidence.Key.PublicKey], []).Verdict.ShouldBe(EvidenceVerdict.Tampered);
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(38)]
    [InlineData(39)]
    [InlineData(1 << 20)]
    public async Task ProgressCounter_AnyChunkSize_CountsEachBundleOnce(int chunkSize)
    {
        var (archive, counter) = (await _evidence.CreateArchiveAsync(7, 8, 9), new ArchiveProgressCounter());

        foreach (var chunk in archive.Chunk(chunkSize)) counter.AddChunk(chunk);

        (counter.Bundles, counter.Bytes).ShouldBe((3, archive.Length));
    }

    [Fact]
    public async Task SpooledTextBuffer_TextBeyondLimit_KeepsOrderAndLimitsMemory()
    {
        var lines = Enumerable.Range(0, 50).Select(n => $"größer {n}\n").ToList();
        await using var buffer = new SpooledTextBuffer(maxCharactersInMemory: 64);
        foreach (var line in lines)
        {
            buffer.Pending.Append(line);
            await buffer.SpoolIfFullAsync(default);
            buffer.Pending.Length.ShouldBeLessThanOrEqualTo(64);
        }

        using var output = new MemoryStream();
        await buffer.WriteToAsync(output, default);

        Encoding.UTF8.GetString(output.ToArray()).ShouldBe(string.Concat(lines));
    }
}
