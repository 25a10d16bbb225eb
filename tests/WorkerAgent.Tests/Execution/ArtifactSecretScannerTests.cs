using System.Formats.Tar;
using System.IO.Compression;
using Cavra.Actors.Redaction;
using Cavra.Actors.WorkerAgent.Execution.Keeping;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>
/// Archives that are saved as artifacts are scanned for the step's credentials. An archive that cannot be scanned is rejected.
/// </summary>
public sealed class ArtifactSecretScannerTests
{
    private const string Secret = "hunter2-hunter2";
    private const int MiB = 1 << 20;

    [Theory]
    [InlineData("zip")]
    [InlineData("zip zip")]
    [InlineData("gzip zip")]
    [InlineData("zip tar gzip")]
    [InlineData("gzip tar")]
    public void ScanFile_NestedArchive_FindsSecret(string layers)
    {
        ScanForSecret(CreateArchive(layers, Secret)).ShouldMention("cred-db");
        ScanForSecret(CreateArchive(layers, "harmless")).ShouldBeNull();
    }

    [Fact]
    public void ScanFile_UnscannableArchive_RejectsIt()
    {
        var encrypted = CreateArchive("zip", "harmless");
        // Set the encryption flag, which is bit 0 of the flags in the central directory.
        encrypted[encrypted.AsSpan().IndexOf("PK\x01\x02"u8) + 8] |= 1;

        ScanForSecret(encrypted).ShouldNotBeNull().ShouldContain("encrypted");
        ScanForSecret(CreateArchive("zip", "harmless")[..^30]).ShouldNotBeNull().ShouldContain("cannot be scanned");
        ScanForSecret(CreateArchive(string.Join(' ', Enumerable.Repeat("zip", 10)), "harmless")).ShouldNotBeNull().ShouldContain("nested");
    }

    [Theory]
    [InlineData("gzip")]
    [InlineData("zip")]
    [InlineData("tar gzip")]
    [InlineData("tar tar zip")]
    public void ScanFile_HighlyCompressedArchive_ScansUpToSizeLimit(string layers)
    {
        ScanForSecret(CreateArchive(layers, new string('a', 3 * MiB)), 4 * MiB).ShouldBeNull();
        ScanForSecret(CreateArchive(layers, new string('a', 3 * MiB) + Secret), 4 * MiB).ShouldMention("cred-db");
        ScanForSecret(CreateArchive(layers, new string('a', 5 * MiB)), 4 * MiB).ShouldNotBeNull().ShouldContain("more than 4 MiB and its compression ratio exceeds 200:1");
    }

    [Fact]
    public void ScanFile_NormalCompressionRatio_MayExceedSizeLimit() =>
        ScanForSecret(CreateArchive("tar gzip", string.Join('\n', Enumerable.Range(0, 400_000))), MiB).ShouldBeNull();

    [Fact]
    [Trait("Tier", "Slow")]
    public void ScanFile_TooManyZipEntries_RejectsIt()
    {
        var packed = new MemoryStream();
        using (var zip = new ZipArchive(packed, ZipArchiveMode.Create))
        {
            for (var entry = 0; entry <= 200_000; entry++) zip.CreateEntry("e", CompressionLevel.NoCompression);
        }

        ScanForSecret(packed.ToArray()).ShouldNotBeNull().ShouldContain("more than 200000 entries");
    }

    [Fact]
    public void ScanFile_NestedZipTooLargeForMemory_RejectsIt()
    {
        // Concatenated gzip members unpack as one stream: here a ZIP header followed by 128 MiB.
        var (header, filler) = (CreateArchive("zip gzip", "harmless"), CreateArchive("gzip", new string('a', MiB)));

        ScanForSecret([.. header, .. Enumerable.Repeat(filler, 128).SelectMany(member => member)]).ShouldNotBeNull().ShouldContain("more than 128 MiB");
    }

    private static string? ScanForSecret(byte[] file, long minBudget = 1L << 30)
    {
        using var redactor = new Redactor(RedactionRules.BuiltIn);
        redactor.RegisterSecret("cred-db", Encoding.UTF8.GetBytes(Secret));
        return new ArtifactSecretScanner(redactor, CancellationToken.None) { MinUnpackBudget = minBudget }.ScanFile(new MemoryStream(file));
    }

    private static byte[] CreateArchive(string layers, string text) =>
        layers.Split(' ').Aggregate(Encoding.UTF8.GetBytes(new string(' ', 5000) + text), (content, layer) =>
        {
            var packed = new MemoryStream();
            if (layer == "tar")
            {
                using var tar = new TarWriter(packed);
                tar.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, "entry") { DataStream = new MemoryStream(content) });
            }
            else
            {
                using var zip = layer == "zip" ? new ZipArchive(packed, ZipArchiveMode.Create) : null;
                using var entry = zip?.CreateEntry("entry").Open() ?? new GZipStream(packed, CompressionMode.Compress);
                entry.Write(content);
            }

            return packed.ToArray();
        });
}
