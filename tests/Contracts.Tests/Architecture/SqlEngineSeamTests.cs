namespace Cavra.Actors.Contracts.Architecture;

public sealed class SqlEngineSeamTests
{
    private static readonly string[] OwnPlaces = ["/Engines/Postgres/", "/Engines/MySql/", "/SqlEngines.cs", "/DatabaseDrivers.cs"];

    [Theory]
    [InlineData("src/Core")]
    [InlineData("src/WorkerAgent")]
    [InlineData("src/Cli/Databases")]
    [InlineData("src/Cli/Shell")]
    public void SharedCode_NeverTestsOrNamesAnEngine(string folder)
    {
        var files = SourceTree.ListFiles(folder).Where(file => !OwnPlaces.Any(file.Contains)).ToList();
        string[] tests = ["sPostgres", " IsMySql ", "== SqlDialect.", "!= SqlDialect.", "== SqlEngines.", "== \"postgresql\"", "StartsWith(\"postgres"];
        string[] imports = ["Engines.Postgres", "Engines.MySql", "Npgsql", "MySqlConnector"];

        files.ShouldNotBeEmpty();
        SourceTree.FindOccurrences(files, [.. tests, .. imports]).ShouldBeEmpty();
    }
}
