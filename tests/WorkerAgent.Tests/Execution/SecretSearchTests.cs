using System.Formats.Tar;
using System.IO.Compression;
using Cavra.Actors.Redaction;
using Cavra.Actors.WorkerAgent.Execution.Keeping;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>Kept archives are searched for the step's credentials, or refused.</summary>
public sealed class SecretSearchTests
{
    private const string Secret = "hunter2-hunter2";

    [Theory]
    [InlineData("zip")]
    [InlineData("zip zip")]
    [InlineData("gzip zip")]
    [InlineData("zip tar gzip")]
    [InlineData("gzip tar")]
    public void NestedArchive_IsSearched(string layers)
    {
        Search(Pack(layers, Secret)).ShouldBe("it holds the value of cred-db");
        Search(Pack(layers, "harmless")).ShouldBeNull();
    }

    [Fact]
    public void ArchiveThatCannotBeSearched_IsRefused()
    {
        var encrypted = Pack("zip", "harmless");
        // Bit 0 of the flags in the central directory.
        encrypted[encrypted.AsSpan().IndexOf("PK\x01\x02"u8) + 8] |= 1;

        Search(encrypted).ShouldNotBeNull().ShouldContain("encrypted");
        Search(Pack("zip", "harmless")[..^30]).ShouldNotBeNull().ShouldContain("cannot be searched");
        Search(Pack(string.Join(' ', Enumerable.Repeat("zip", 10)), "harmless")).ShouldNotBeNull().ShouldContain("nested");
    }

    private static string? Search(byte[] file)
    {
        using var redactor = new Redactor(RedactionRules.BuiltIn);
        redactor.Register("cred-db", Encoding.UTF8.GetBytes(Secret));
        return new SecretSearch(redactor, CancellationToken.None).FindProblem(new MemoryStream(file));
    }

    private static byte[] Pack(string layers, string text) =>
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
