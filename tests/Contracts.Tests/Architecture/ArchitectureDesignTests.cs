using System.Xml.Linq;

namespace Cavra.Actors.Contracts.Architecture;

/// <summary>Checks that the packages and projects required by docs/internals/architecture.md are in use.</summary>
public class ArchitectureDesignTests
{
    [Theory]
    [InlineData("Microsoft.Orleans.Server", "src/Silo", ".AddOrleans(")]
    [InlineData("Microsoft.Orleans.Persistence.AdoNet", "src/Silo", ".AddAdoNetGrainStorage(")]
    [InlineData("Microsoft.Orleans.Streaming", "src/Silo", ".AddPersistentStreams(")]
    [InlineData("Microsoft.Orleans.Clustering.Redis", "src/Silo", ".UseRedisClustering(")]
    [InlineData("VaultSharp", "src/Infrastructure/VaultIntegration", "new VaultSharpClient(")]
    [InlineData("OpenTelemetry.Extensions.Hosting", "src/Infrastructure/Telemetry", ".AddOpenTelemetry(")]
    [InlineData("Serilog", "src/Infrastructure/Telemetry", "new LoggerConfiguration(")]
    [InlineData("Microsoft.Orleans.TestingHost", "tests/Cluster.Tests", "TestClusterBuilder(")]
    [InlineData("xunit.v3.mtp-off", "tests/Cluster.Tests", "[Fact]")]
    public void RequiredPackage_InItsProject_IsReferencedAndUsed(string package, string folder, string usage)
    {
        string[] buildFiles = [.. SourceTree.ListFiles("src", "*.csproj"), .. SourceTree.ListFiles(folder, "*.csproj"), "Directory.Build.targets"];

        buildFiles.SelectMany(file => LoadProjectFile(file).Descendants("PackageReference")).Select(e => e.Attribute("Include")?.Value).ShouldContain(package);
        SourceTree.FindOccurrences(SourceTree.ListFiles(folder), usage).ShouldNotBeEmpty($"{folder} must use {package}");
    }

    [Theory]
    [InlineData("Silo")]
    [InlineData("ApiHost")]
    [InlineData("WorkerAgent")]
    public void ServerProject_SourceFiles_IncludeProgramEntryPoint(string project) => SourceTree.ListFiles($"src/{project}").ShouldContain($"src/{project}/Program.cs");

    /// <summary>Endpoints call a grain or an application service to change state; the service writes the audit entry with the change.</summary>
    [Fact]
    public void Endpoints_SourceCode_DoesNotWriteDomainStateDirectly() =>
        SourceTree.FindOccurrences(
            SourceTree.ListFiles("src/ApiHost/Endpoints"),
            "ICredentialStore", "SealedValueService ", "ICheckpointWriter", "SignedZipWriter", ".TryAddAsync(", ".TrySaveDecisionAsync(",
            ".TryUpdateAsync(", ".TryPlaceLegalHoldAsync(", ".TryLiftLegalHoldAsync(").ShouldBeEmpty();

    private static XDocument LoadProjectFile(string file) => XDocument.Load(Path.Combine(SourceTree.Root, file));
}
