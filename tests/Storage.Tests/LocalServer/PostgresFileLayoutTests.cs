using Cavra.Actors.Storage.LocalServer;

namespace Cavra.Actors.Storage.Tests.LocalServer;

public sealed class PostgresFileLayoutTests
{
    [Fact]
    public void ChooseSocketDirectory_ShortPath_UsesClusterDirectory()
        => PostgresFileLayout.ChooseSocketDirectory("/srv/cavra/postgres", null).ShouldBe("/srv/cavra/postgres/run");

    [Theory]
    [InlineData("/srv/with blank/postgres")]
    [InlineData("/srv/with,comma/postgres")]
    [InlineData("/srv/with'quote/postgres")]
    [InlineData("/srv/grün/postgres")]
    public void ChooseSocketDirectory_SpecialCharacters_UsesTempDirectory(string home)
        => PostgresFileLayout.ChooseSocketDirectory(home, null).ShouldStartWith("/tmp/cavra-");

    [Fact]
    public void ChooseSocketDirectory_PathsNearLimit_StaysWithin107Bytes()
    {
        for (var length = 60; length < 130; length++)
        {
            var directory = PostgresFileLayout.ChooseSocketDirectory("/" + new string('a', length), null);
            Encoding.UTF8.GetByteCount($"{directory}/.s.PGSQL.5432").ShouldBeLessThanOrEqualTo(PostgresFileLayout.MaxSocketPathBytes);
        }
        PostgresFileLayout.ChooseSocketDirectory("/" + new string('a', 88), null).ShouldEndWith("/run");
        PostgresFileLayout.ChooseSocketDirectory("/" + new string('a', 89), null).ShouldStartWith("/tmp/");
    }

    [Fact]
    public void ChooseSocketDirectory_TwoLongPaths_ReturnsDistinctDirectories() =>
        PostgresFileLayout
            .ChooseSocketDirectory("/" + new string('a', 200), null)
            .ShouldNotBe(PostgresFileLayout.ChooseSocketDirectory("/" + new string('b', 200), null));

    [Fact]
    public void CreateTraversableDirectory_ExistingMode0700_SetsMode0711()
    {
        // Temporary directories have mode 0700, like any directory that root creates with umask 077.
        var folder = Directory.CreateTempSubdirectory("cavra-passable-").FullName;
        PostgresFileLayout.CreateTraversableDirectory(folder);
        File.GetUnixFileMode(folder).ShouldBe((UnixFileMode)0b111_001_001);
        Directory.Delete(folder);
    }
}
