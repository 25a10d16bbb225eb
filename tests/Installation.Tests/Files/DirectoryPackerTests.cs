using System.Formats.Tar;
using System.Security.Cryptography;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Installation.Tests.Files;

/// <summary>Tests that packing a directory is reproducible and includes nothing from outside the directory.</summary>
public sealed class DirectoryPackerTests
{
    private const long MaxArchiveBytes = 100_000;

    [Fact]
    public void CreateTarArchive_SameContent_ProducesIdenticalBytes()
    {
        using var first = new TempPackDirectory();
        using var second = new TempPackDirectory();
        foreach (var (directory, names) in new[] { (first, new[] { "b/x.yml", "a.yml", "run.sh" }), (second, ["run.sh", "a.yml", "b/x.yml"]) })
        {
            foreach (var name in names)
                WriteFile(directory, name, name);
            File.SetUnixFileMode(directory.GetPath("run.sh"), UnixFileMode.UserRead | UnixFileMode.UserExecute);
            File.CreateSymbolicLink(directory.GetPath("b/link"), "../a.yml");
        }

        File.SetLastWriteTimeUtc(first.GetPath("a.yml"), DateTime.UnixEpoch);
        WriteFile(first, ".git/HEAD", "ref");
        var archive = CreateTarArchive(first.Path);

        archive.ShouldBe(CreateTarArchive(second.Path));
        using var reader = new TarReader(new MemoryStream(archive));
        List<string> entries = [];
        while (reader.GetNextEntry() is { } entry)
            entries.Add($"{entry.Name} {entry.Mode & UnixFileMode.UserExecute} {entry.LinkName}".Trim());
        entries.ShouldBe(["a.yml None", "b UserExecute", "b/link UserExecute ../a.yml", "b/x.yml None", "run.sh UserExecute"], ignoreOrder: false);
    }

    [Fact]
    public void CreateTarArchive_UnusualNames_KeepsThem()
    {
        using var directory = new TempPackDirectory();
        string[] names = [" padded ", @"back\slash", "line\nbreak", "zoë"];
        foreach (var name in names)
            WriteFile(directory, name, name);

        using var reader = new TarReader(new MemoryStream(CreateTarArchive(directory.Path)));

        names.Select(_ => reader.GetNextEntry()!.Name).ToList().ShouldBe(names);
    }

    /// <summary>Git sync and <c>runbook apply</c> pack in different processes, so no header may depend on the process or the time.</summary>
    [Fact]
    public void CreateTarArchive_InAnyProcess_HasSameDigest()
    {
        using var directory = new TempPackDirectory();
        var longName = $"roles/{new string('é', 60)}/main.yml";
        WriteFile(directory, longName, "- ping:");
        File.CreateSymbolicLink(directory.GetPath("link"), longName);

        Convert.ToHexStringLower(SHA256.HashData(CreateTarArchive(directory.Path)))
            .ShouldBe("be7e3d7ecae23bba53007ec38701add4f493e0f4c82dfbce40308fd46c560e5a");
    }

    [Theory]
    [InlineData("/etc/passwd")]
    [InlineData("../../outside")]
    public void CreateTarArchive_SymlinkOutsideDirectory_ThrowsNamingLink(string target)
    {
        using var directory = new TempPackDirectory();
        Directory.CreateDirectory(directory.GetPath("in"));
        File.CreateSymbolicLink(directory.GetPath("in/link"), target);

        Should.Throw<IOException>(() => CreateTarArchive(directory.Path)).Message
            .ShouldMention($"in/link ... {target} ... outside");
    }

    [Fact]
    public void CreateTarArchive_TooLargeOrMissingDirectory_Throws()
    {
        using var directory = new TempPackDirectory();
        WriteFile(directory, "large", new string('x', (int)MaxArchiveBytes));

        Should.Throw<IOException>(() => CreateTarArchive(directory.Path)).Message.ShouldContain("Specify a smaller directory");
        Should.Throw<IOException>(() => CreateTarArchive(directory.GetPath("none"))).Message.ShouldContain("is not a directory");
    }

    [Fact]
    public void CreateTarArchive_LongAndUnicodeNames_ContainsNothingFromThisProcess()
    {
        using var directory = new TempPackDirectory();
        var name = $"größe/{new string('n', 120)}.yml";
        WriteFile(directory, name, "text");

        var archive = CreateTarArchive(directory.Path);

        Convert.ToHexStringLower(SHA256.HashData(archive)).ShouldBe("9c2a98cdfadef6b4b4b0cb717136fdd36b598b62a4ac12cea826c57599b47c85");
        using var reader = new TarReader(new MemoryStream(archive));
        new[] { reader.GetNextEntry()!.Name, reader.GetNextEntry()!.Name }.ShouldBe(["größe", name]);
    }

    [Fact]
    public async Task FolderArchive_FileAddedAtTheStart_SharesLaterParts()
    {
        const int MaxPartBytes = 10 << 20;
        using var directory = new TempPackDirectory();
        var content = new byte[16 << 20];
        new Random(1).NextBytes(content);
        await File.WriteAllBytesAsync(directory.GetPath("large"), content);
        using var first = FolderArchive.Create(directory.Path, Path.GetTempPath(), 32 << 20, MaxPartBytes);
        WriteFile(directory, "a.yml", "new");
        using var second = FolderArchive.Create(directory.Path, Path.GetTempPath(), 32 << 20, MaxPartBytes);

        second.Parts.ExceptBy(first.Parts.Select(part => part.Sha256), part => part.Sha256).ShouldBe([second.Parts[0]]);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var part in second.Parts)
            hash.AppendData(await second.ReadPartAsync(part, CancellationToken.None));
        Convert.ToHexStringLower(hash.GetHashAndReset()).ShouldBe(second.Sha256);
    }

    private static byte[] CreateTarArchive(string folder)
    {
        using var archive = new MemoryStream();
        DirectoryPacker.WriteTarArchive(folder, archive, MaxArchiveBytes);
        return archive.ToArray();
    }

    private static void WriteFile(TempPackDirectory directory, string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(directory.GetPath(name))!);
        File.WriteAllText(directory.GetPath(name), text);
    }

    private sealed class TempPackDirectory : IDisposable
    {
        internal string Path { get; } = Directory.CreateTempSubdirectory("cavra-packed-").FullName;

        internal string GetPath(string name) => System.IO.Path.Combine(Path, name);

        public void Dispose() => Directory.Delete(Path, recursive: true);
    }
}
