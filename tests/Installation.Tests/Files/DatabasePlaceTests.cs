using System.Diagnostics;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Installation.Tests.Files;

/// <summary>Tests which data directory owns an external database after that directory is copied or moved.</summary>
public sealed class DatabasePlaceTests : Scratch
{
    private string Home => At("elsewhere");

    [Fact]
    public void Copy_DoesNotGetTheOriginalsDatabase_AndAMovedDirectoryKeepsIt()
    {
        Make();
        PrivateDatabaseLocation.ClaimOwnership(Home, Data.Root);
        PrivateDatabaseLocation.FromDataDirectory(Data.Root).ShouldBe(new PrivateDatabaseLocation(Home, null));

        Run("cp", "-a", Data.Root, At("copy"));
        PrivateDatabaseLocation.FromDataDirectory(At("copy")).ShouldBe(new PrivateDatabaseLocation(Home, Data.Root));

        Run("mv", Data.Root, At("moved"));
        PrivateDatabaseLocation.FromDataDirectory(At("moved")).ShouldBe(new PrivateDatabaseLocation(Home, null));
        PrivateDatabaseLocation.FromDataDirectory(At("copy")).ShouldBe(new PrivateDatabaseLocation(Home, Data.Root));

        // The user reassigns ownership by editing the owner file.
        File.WriteAllText(Path.Combine(Home, PrivateDatabaseLocation.OwnerFileName), At("copy") + "\n");
        PrivateDatabaseLocation.FromDataDirectory(At("copy")).ShouldBe(new PrivateDatabaseLocation(Home, null));
        PrivateDatabaseLocation.FromDataDirectory(At("moved")).ShouldBe(new PrivateDatabaseLocation(Home, At("copy")));
    }

    [Fact]
    public void Directory_ReachedByALink_IsTheSame()
    {
        Make();
        PrivateDatabaseLocation.ClaimOwnership(Home, Data.Root);
        Directory.CreateSymbolicLink(At("link"), Data.Root);

        PrivateDatabaseLocation.FromDataDirectory(At("link")).ShouldBe(new PrivateDatabaseLocation(Home, null));
    }

    [Fact]
    public void DatabaseOfAnOlderRelease_WithoutAnOwner_IsTheDirectorysOwn()
    {
        Make();

        PrivateDatabaseLocation.FromDataDirectory(Data.Root).ShouldBe(new PrivateDatabaseLocation(Home, null));
    }

    [Theory]
    [InlineData(100, 100, 99, false)]
    [InlineData(100, 100, 5000, true)]
    [InlineData(4000, 100, 5000, false)]
    [InlineData(0, 100, 5000, false)]
    [InlineData(100, 100, 0, false)]
    public void NoteWithoutAnOwner_MadeLongAfterTheDatabase_IsACopys(long databaseMade, long databaseWritten, long noted, bool isCopy) =>
        PrivateDatabaseLocation.IsLocationFileCopied(At(noted), At(databaseMade), DateTime.UnixEpoch.AddSeconds(databaseWritten)).ShouldBe(isCopy);

    private static FileIdentity At(long second) => new(1, 2, second * 1_000_000_000);

    private string At(string name) => Path.Combine(Path.GetDirectoryName(Data.Root)!, name);

    private void Make()
    {
        PrivateFile.WriteAtomically(Path.Combine(Data.Root, PrivateDatabaseLocation.LocationFileName), Home + "\n");
        PrivateFile.WriteAtomically(Path.Combine(Home, "pgdata", "PG_VERSION"), "15\n");
    }

    private static void Run(string program, params string[] arguments)
    {
        using var process = Process.Start(program, arguments);
        process.WaitForExit(TimeSpan.FromSeconds(30)).ShouldBeTrue();
        process.ExitCode.ShouldBe(0);
    }
}
