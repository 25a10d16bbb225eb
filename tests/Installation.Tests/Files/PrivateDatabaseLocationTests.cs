using System.Diagnostics;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Installation.Tests.Files;

/// <summary>Tests which data directory owns an external database after that directory is copied or moved.</summary>
public sealed class PrivateDatabaseLocationTests : DataDirectoryTestBase
{
    private string DatabaseHome => GetSiblingPath("elsewhere");

    [Fact]
    public void FromDataDirectory_CopiedOrMoved_OnlyMovedDirectoryOwnsDatabase()
    {
        CreateExternalDatabase();
        PrivateDatabaseLocation.ClaimOwnership(DatabaseHome, Data.Root);
        PrivateDatabaseLocation.FromDataDirectory(Data.Root).ShouldBe(new PrivateDatabaseLocation(DatabaseHome, null));

        RunProgram("cp", "-a", Data.Root, GetSiblingPath("copy"));
        PrivateDatabaseLocation.FromDataDirectory(GetSiblingPath("copy")).ShouldBe(new PrivateDatabaseLocation(DatabaseHome, Data.Root));

        RunProgram("mv", Data.Root, GetSiblingPath("moved"));
        PrivateDatabaseLocation.FromDataDirectory(GetSiblingPath("moved")).ShouldBe(new PrivateDatabaseLocation(DatabaseHome, null));
        PrivateDatabaseLocation.FromDataDirectory(GetSiblingPath("copy")).ShouldBe(new PrivateDatabaseLocation(DatabaseHome, Data.Root));

        // The user reassigns ownership by editing the owner file.
        File.WriteAllText(Path.Combine(DatabaseHome, PrivateDatabaseLocation.OwnerFileName), GetSiblingPath("copy") + "\n");
        PrivateDatabaseLocation.FromDataDirectory(GetSiblingPath("copy")).ShouldBe(new PrivateDatabaseLocation(DatabaseHome, null));
        PrivateDatabaseLocation.FromDataDirectory(GetSiblingPath("moved")).ShouldBe(new PrivateDatabaseLocation(DatabaseHome, GetSiblingPath("copy")));
    }

    [Fact]
    public void FromDataDirectory_ThroughSymlink_OwnsDatabase()
    {
        CreateExternalDatabase();
        PrivateDatabaseLocation.ClaimOwnership(DatabaseHome, Data.Root);
        Directory.CreateSymbolicLink(GetSiblingPath("link"), Data.Root);

        PrivateDatabaseLocation.FromDataDirectory(GetSiblingPath("link")).ShouldBe(new PrivateDatabaseLocation(DatabaseHome, null));
    }

    [Fact]
    public void FromDataDirectory_NoOwnerFile_OwnsDatabase()
    {
        CreateExternalDatabase();

        PrivateDatabaseLocation.FromDataDirectory(Data.Root).ShouldBe(new PrivateDatabaseLocation(DatabaseHome, null));
    }

    [Theory]
    [InlineData(100, 100, 99, false)]
    [InlineData(100, 100, 5000, true)]
    [InlineData(4000, 100, 5000, false)]
    [InlineData(0, 100, 5000, false)]
    [InlineData(100, 100, 0, false)]
    public void IsLocationFileCopied_CreatedLongAfterDatabase_ReturnsTrue(
        long databaseCreated, long databaseWritten, long locationFileCreated, bool isCopy) =>
        PrivateDatabaseLocation.IsLocationFileCopied(CreateFileIdentity(locationFileCreated), CreateFileIdentity(databaseCreated),
            DateTime.UnixEpoch.AddSeconds(databaseWritten)).ShouldBe(isCopy);

    private static FileIdentity CreateFileIdentity(long createdAtSeconds) => new(1, 2, createdAtSeconds * 1_000_000_000);

    private string GetSiblingPath(string name) => Path.Combine(Path.GetDirectoryName(Data.Root)!, name);

    private void CreateExternalDatabase()
    {
        PrivateFile.WriteAtomically(Path.Combine(Data.Root, PrivateDatabaseLocation.LocationFileName), DatabaseHome + "\n");
        PrivateFile.WriteAtomically(Path.Combine(DatabaseHome, "pgdata", "PG_VERSION"), "15\n");
    }

    private static void RunProgram(string program, params string[] arguments)
    {
        using var process = Process.Start(program, arguments);
        process.WaitForExit(TimeSpan.FromSeconds(30)).ShouldBeTrue();
        process.ExitCode.ShouldBe(0);
    }
}
