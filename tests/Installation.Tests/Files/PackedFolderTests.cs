using System.Formats.Tar;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Installation.Tests.Files;

/// <summary>Tests that packing a directory is reproducible and includes nothing from outside the directory.</summary>
public sealed class PackedFolderTests
{
    private const long Most = 100_000;

    [Fact]
    public void SameContent_HasTheSameArchive_WhereverAndWheneverItWasWritten()
    {
        using var one = new Folder();
        using var two = new Folder();
        foreach (var (scratch, names) in new[] { (one, new[] { "b/x.yml", "a.yml", "run.sh" }), (two, ["run.sh", "a.yml", "b/x.yml"]) })
        {
            foreach (var name in names)
                Write(scratch, name, name);
            File.SetUnixFileMode(scratch.At("run.sh"), UnixFileMode.UserRead | UnixFileMode.UserExecute);
            File.CreateSymbolicLink(scratch.At("b/link"), "../a.yml");
        }

        File.SetLastWriteTimeUtc(one.At("a.yml"), DateTime.UnixEpoch);
        Write(one, ".git/HEAD", "ref");
        var archive = DirectoryPacker.CreateTarArchive(one.Path, Most);

        archive.ShouldBe(DirectoryPacker.CreateTarArchive(two.Path, Most));
        using var reader = new TarReader(new MemoryStream(archive));
        List<string> names2 = [];
        while (reader.GetNextEntry() is { } entry)
            names2.Add($"{entry.Name} {entry.Mode & UnixFileMode.UserExecute} {entry.LinkName}".Trim());
        names2.ShouldBe(["a.yml None", "b UserExecute", "b/link UserExecute ../a.yml", "b/x.yml None", "run.sh UserExecute"], ignoreOrder: false);
    }

    [Theory]
    [InlineData("/etc/passwd")]
    [InlineData("../../outside")]
    public void LinkOutOfTheFolder_IsRefused_AndNamed(string target)
    {
        using var scratch = new Folder();
        Directory.CreateDirectory(scratch.At("in"));
        File.CreateSymbolicLink(scratch.At("in/link"), target);

        Should.Throw<IOException>(() => DirectoryPacker.CreateTarArchive(scratch.Path, Most)).Message
            .ShouldContain($"in/link is a symbolic link to {target}, which is outside the directory");
    }

    [Fact]
    public void FolderThatIsTooLarge_OrNone_IsRefused()
    {
        using var scratch = new Folder();
        Write(scratch, "large", new string('x', (int)Most));

        Should.Throw<IOException>(() => DirectoryPacker.CreateTarArchive(scratch.Path, Most)).Message.ShouldContain("Specify a smaller directory");
        Should.Throw<IOException>(() => DirectoryPacker.CreateTarArchive(scratch.At("none"), Most)).Message.ShouldContain("is not a directory");
    }

    private static void Write(Folder scratch, string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(scratch.At(name))!);
        File.WriteAllText(scratch.At(name), text);
    }

    private sealed class Folder : IDisposable
    {
        internal string Path { get; } = Directory.CreateTempSubdirectory("cavra-packed-").FullName;

        internal string At(string name) => System.IO.Path.Combine(Path, name);

        public void Dispose() => Directory.Delete(Path, recursive: true);
    }
}
