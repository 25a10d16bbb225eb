using System.Diagnostics;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Installation.Tests.Files;

/// <summary>A database that lies outside of its data directory, and what copies and moves of that directory make of it.</summary>
public sealed class DatabasePlaceTests : Scratch
{
    private string Home => At("elsewhere");

    [Fact]
    public void Copy_DoesNotGetTheOriginalsDatabase_AndAMovedDirectoryKeepsIt()
    {
        Make();
        DatabasePlace.Claim(Home, Data.Root);
        DatabasePlace.Of(Data.Root).ShouldBe(new DatabasePlace(Home, null));

        Run("cp", "-a", Data.Root, At("copy"));
        DatabasePlace.Of(At("copy")).ShouldBe(new DatabasePlace(Home, Data.Root));

        Run("mv", Data.Root, At("moved"));
        DatabasePlace.Of(At("moved")).ShouldBe(new DatabasePlace(Home, null));
        DatabasePlace.Of(At("copy")).ShouldBe(new DatabasePlace(Home, Data.Root));

        // A person says whose it is.
        File.WriteAllText(Path.Combine(Home, DatabasePlace.OwnerFile), At("copy") + "\n");
        DatabasePlace.Of(At("copy")).ShouldBe(new DatabasePlace(Home, null));
        DatabasePlace.Of(At("moved")).ShouldBe(new DatabasePlace(Home, At("copy")));
    }

    [Fact]
    public void Directory_ReachedByALink_IsTheSame()
    {
        Make();
        DatabasePlace.Claim(Home, Data.Root);
        Directory.CreateSymbolicLink(At("link"), Data.Root);

        DatabasePlace.Of(At("link")).ShouldBe(new DatabasePlace(Home, null));
    }

    [Fact]
    public void DatabaseOfAnOlderRelease_WithoutAnOwner_IsTheDirectorysOwn()
    {
        Make();

        DatabasePlace.Of(Data.Root).ShouldBe(new DatabasePlace(Home, null));
    }

    [Theory]
    [InlineData(100, 100, 99, false)]
    [InlineData(100, 100, 5000, true)]
    [InlineData(4000, 100, 5000, false)]
    [InlineData(0, 100, 5000, false)]
    [InlineData(100, 100, 0, false)]
    public void NoteWithoutAnOwner_MadeLongAfterTheDatabase_IsACopys(long databaseMade, long databaseWritten, long noted, bool isCopy) =>
        DatabasePlace.IsCopied(At(noted), At(databaseMade), DateTime.UnixEpoch.AddSeconds(databaseWritten)).ShouldBe(isCopy);

    private static FileIdentity At(long second) => new(1, 2, second * 1_000_000_000);

    private string At(string name) => Path.Combine(Path.GetDirectoryName(Data.Root)!, name);

    private void Make()
    {
        PrivateFile.Write(Path.Combine(Data.Root, DatabasePlace.NoteFile), Home + "\n");
        PrivateFile.Write(Path.Combine(Home, "pgdata", "PG_VERSION"), "15\n");
    }

    private static void Run(string program, params string[] arguments)
    {
        using var process = Process.Start(program, arguments);
        process.WaitForExit(TimeSpan.FromSeconds(30)).ShouldBeTrue();
        process.ExitCode.ShouldBe(0);
    }
}
