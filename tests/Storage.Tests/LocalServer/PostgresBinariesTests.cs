using Cavra.Actors.Storage.LocalServer;

namespace Cavra.Actors.Storage.Tests.LocalServer;

public sealed class PostgresBinariesTests
{
    [Theory]
    [InlineData("pg_ctl (PostgreSQL) 15.13 (Debian 15.13-0+deb12u1)", 15)]
    [InlineData("pg_ctl (PostgreSQL) 18beta1", 18)]
    [InlineData("pg_ctl (PostgreSQL) 9.6.24", 9)]
    [InlineData("something else", null)]
    [InlineData("", null)]
    public void ParseMajorVersion_PgCtlOutput_ReturnsMajorOrNull(string output, int? major) =>
        PostgresBinaries.ParseMajorVersion(output).ShouldBe(major);

    [Fact]
    public void SelectVersion_SeveralInstalled_ReturnsNewest()
        => PostgresBinaries.SelectVersion([new("/a", 15), new("/b", 17), new("/c", 16)], null, null).Directory.ShouldBe("/b");

    [Fact]
    public void SelectVersion_ExistingCluster_ReturnsMatchingVersion()
        => PostgresBinaries.SelectVersion([new("/a", 15), new("/b", 17)], 15, null).Directory.ShouldBe("/a");

    [Theory]
    [InlineData(new int[0], null, "server_missing", "apt-get install postgresql)")]
    [InlineData(new[] { 13, 14 }, null, "server_too_old", "a newer postgresql package")]
    [InlineData(new[] { 17 }, 16, "server_version_differs", "postgresql-16")]
    public void SelectVersion_NoSuitableVersion_ThrowsNamingDebianPackage(int[] versions, int? required, string code, string package)
    {
        var error = Should.Throw<StorageStartException>(() =>
            PostgresBinaries.SelectVersion([.. versions.Select(v => new PostgresBinaries("/x", v))], required, null)
        );
        error.Code.ShouldBe(code);
        error.Message.ShouldContain(package);
    }

    [Fact]
    public async Task FindInstalled_MissingDirectory_ThrowsServerMissing() =>
        (await Should.ThrowAsync<StorageStartException>(() => PostgresBinaries.FindInstalledAsync("/nonexistent", null, default))).Code.ShouldBe(
            "server_missing"
        );
}
