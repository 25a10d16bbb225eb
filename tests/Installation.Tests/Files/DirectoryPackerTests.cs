using System.Formats.Tar;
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
        var archive = DirectoryPacker.CreateTarArchive(first.Path, MaxArchiveBytes);

        archive.ShouldBe(DirectoryPacker.CreateTarArchive(second.Path, MaxArchiveBytes));
        using var reader = new TarReader(new MemoryStream(archive));
        List<string> entries = [];
        while (reader.GetNextEntry() is { } entry)
            entries.Add($"{entry.Name} {entry.Mode & UnixFileMode.UserExecute} {entry.LinkName}".Trim());
        entries.ShouldBe(["a.yml None", "b UserExecute", "b/link UserExecute ../a.yml", "b/x.yml None", "run.sh UserExecute"], ignoreOrder: false);
    }

    [Theory]
    [InlineData("/etc/passwd")]
    [InlineData("../../outside")]
    public void CreateTarArchive_SymlinkOutsideDirectory_ThrowsNamingLink(string target)
    {
        using var directory = new TempPackDirectory();
        Directory.CreateDirectory(directory.GetPath("in"));
        File.CreateSymbolicLink(directory.GetPath("in/link"), target);

        Should.Throw<IOException>(() => DirectoryPacker.CreateTarArchive(directory.Path, MaxArchiveBytes)).Message
            .ShouldContain($"in/link is a symbolic link to {target}, which is outside the directory");
    }

    [Fact]
    public void CreateTarArchive_TooLargeOrMissingDirectory_Throws()
    {
        using var directory = new TempPackDirectory();
        WriteFile(directory, "large", new string('x', (int)MaxArchiveBytes));

        Should.Throw<IOException>(() => DirectoryPacker.CreateTarArchive(directory.Path, MaxArchiveBytes)).Message.ShouldContain("Specify a smaller directory");
        Should.Throw<IOException>(() => DirectoryPacker.CreateTarArchive(directory.GetPath("none"), MaxArchiveBytes)).Message.ShouldContain("is not a directory");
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
