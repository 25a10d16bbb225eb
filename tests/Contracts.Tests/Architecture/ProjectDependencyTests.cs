using System.Xml.Linq;

namespace Cavra.Actors.Contracts.Architecture;

/// <summary>
/// The project references that docs/internals/architecture.md allows. Transitive references are disabled under <c>src</c>, so the compiler
/// enforces the rest.
/// </summary>
public class ProjectDependencyTests
{
    /// <summary>API servers start the worker program from their own directory, so the worker must use the same shared framework.</summary>
    private const string WorkerFrameworkReference = "src/WorkerAgent/WorkerAgent.csproj: Microsoft.AspNetCore.App";

    /// <summary>The worker's Orleans client. It is loaded only with <c>--transport orleans</c>, which a system test verifies.</summary>
    private const string GrainClient = "WorkerAgent.GrainClient";

    private static readonly Dictionary<string, string> ProjectFiles =
        SourceTree.ListFiles("src", "*.csproj").ToDictionary(file => Path.GetFileNameWithoutExtension(file), StringComparer.Ordinal);

    private static readonly string[] Core = ListProjects("src/Core/");
    private static readonly string[] Libraries = [.. Core, .. ListProjects("src/Infrastructure/")];

    private static readonly Dictionary<string, string[]> Allowed = new(StringComparer.Ordinal)
    {
        ["Contracts"] = [],
        ["Redaction"] = [],
        ["Assurance"] = ["Contracts"],
        ["CommandAnalysis"] = ["Contracts"],
        ["Hosts"] = ["Contracts", "CommandAnalysis"],
        ["Runbooks"] = ["Contracts", "CommandAnalysis", "Hosts"],
        ["Importers"] = ["Contracts", "CommandAnalysis", "Hosts", "Runbooks"],
        ["Policy"] = ["Contracts", "CommandAnalysis", "Hosts", "Runbooks"],
        ["Domain"] = ["Contracts", "CommandAnalysis", "Hosts", "Runbooks", "Policy"],
        ["Grains.Abstractions"] = ["Contracts", "Assurance"],
        ["Application"] = [.. Core, "Grains.Abstractions", "Credentials", "Evidence", "Installation", "VaultIntegration"],
        ["Grains"] = [.. Core, "Grains.Abstractions", "Application"],
        ["Silo"] = [.. Libraries, "Grains.Abstractions", "Application", "Grains"],
        ["WorkerAgent"] = [.. Core, "Credentials", "Installation", "Telemetry", GrainClient, "VaultIntegration"],
        [GrainClient] = ["Contracts", "Grains.Abstractions", "Installation"],
        ["WorkerGateway"] = [.. Core, "Grains.Abstractions", "Application", "WorkerAgent", "Credentials", "Installation"],
        ["UserAccounts"] = [.. Libraries, "Application"],
        ["ApiHost"] = [.. Libraries, "Grains.Abstractions", "Application", "Silo", "UserAccounts", "WorkerAgent", "WorkerGateway"],
        ["Client"] = ["Client.Generator"],
        ["Cli"] = [.. Core, "Client", "Credentials", "Evidence", "Installation"],
    };

    /// <summary>Projects that have nothing to test without a running cluster, and the project that starts one for them.</summary>
    private static readonly Dictionary<string, string> TestedElsewhere = new(StringComparer.Ordinal)
    {
        // Connects a worker to the grains of the server that hosts it.
        ["WorkerGateway"] = "ApiHost.Tests",

        // Serves its pages and tokens from the API host.
        ["UserAccounts"] = "ApiHost.Tests",

        // Connects a worker to a silo's gateway.
        [GrainClient] = "Cluster.Tests",

        // Runs in the compiler, and its output is the client.
        ["Client.Generator"] = "Client.Tests",
    };

    [Fact]
    public void EveryProject_HasTestProjectInSolution()
    {
        var solution = File.ReadAllText(Path.Combine(SourceTree.Root, "Cavra.Actors.sln"));

        ProjectFiles.Keys
            .Select(project => TestedElsewhere.GetValueOrDefault(project, project + ".Tests"))
            .Where(tests => !solution.Contains($@"tests\{tests}\{tests}.csproj", StringComparison.Ordinal))
            .ShouldBeEmpty();
    }

    [Fact]
    public void EveryProject_ReferencesOnlyAllowedProjects() =>
        ProjectFiles.Keys
            .SelectMany(project => ReadReferences(project).Except(GetAllowedReferences(project), StringComparer.Ordinal).Select(other => $"{project} -> {other}"))
            .ShouldBeEmpty();

    /// <summary>
    /// ADR 30: the domain rules must be testable, and the worker and the CLI must start, without the Orleans or ASP.NET libraries.
    /// </summary>
    [Theory]
    [InlineData("Domain")]
    [InlineData("Importers")]
    [InlineData("WorkerAgent")]
    [InlineData("Cli")]
    public void Project_DoesNotDependOnOrleansOrAspNet(string project)
    {
        var reached = new SortedSet<string>(StringComparer.Ordinal) { project };
        var pending = new Queue<string>(reached);
        while (pending.TryDequeue(out var next))
            foreach (var reference in ReadReferences(next).Where(name => name != GrainClient && reached.Add(name))) pending.Enqueue(reference);
        var files = reached.Select(name => ProjectFiles[name]).ToList();

        var dependencies = files.SelectMany(file => XDocument.Load(Path.Combine(SourceTree.Root, file)).Descendants()
            .Where(e => e.Name.LocalName is "PackageReference" or "FrameworkReference" or "UsesGrainModel")
            .Select(e => $"{file}: {e.Attribute("Include")?.Value ?? e.Name.LocalName}"));

        dependencies.Where(n => n.Contains("Orleans") || n.Contains("AspNetCore") || n.Contains("UsesGrainModel")).Except([WorkerFrameworkReference]).ShouldBeEmpty();
        var sources = files.SelectMany(file => SourceTree.ListFiles(Path.GetDirectoryName(file)!))
            .Where(file => !file.StartsWith("src/WorkerAgent/GrainClient/", StringComparison.Ordinal)).ToList();
        SourceTree.FindOccurrences(sources, "Orleans.").ShouldBeEmpty();

        // The Kubernetes proxy uses Kestrel, which the worker loads only for a step that has a cluster (ADR 36).
        sources.RemoveAll(file => file.StartsWith("src/WorkerAgent/Kubernetes/Proxy/", StringComparison.Ordinal));
        SourceTree.FindOccurrences(sources, "Microsoft.AspNetCore.").ShouldBeEmpty();
    }

    [Theory]
    [InlineData("src/WorkerAgent/Assignments")]
    [InlineData("src/WorkerAgent/Execution")]
    public void WorkerFolder_DoesNotUseTheDatabaseDriver(string folder) =>
        SourceTree.FindOccurrences(SourceTree.ListFiles(folder), "using Npgsql").ShouldBeEmpty();

    [Fact]
    public void ApiHost_UsesSiloAndStorageOnlyInItsHostingFolder() =>
        SourceTree.FindOccurrences(
            SourceTree.ListFiles("src/ApiHost").Where(f => !f.StartsWith("src/ApiHost/Hosting/", StringComparison.Ordinal)),
            "Cavra.Actors.Silo", "Cavra.Actors.Storage", "using Npgsql").ShouldBeEmpty();

    private static string[] GetAllowedReferences(string project) =>
        Allowed.GetValueOrDefault(project) ?? (ProjectFiles[project].StartsWith("src/Infrastructure/", StringComparison.Ordinal) ? Libraries : []);

    private static string[] ListProjects(string folder) =>
        [.. ProjectFiles.Where(project => project.Value.StartsWith(folder, StringComparison.Ordinal)).Select(project => project.Key)];

    private static IEnumerable<string> ReadReferences(string project) =>
        XDocument.Load(Path.Combine(SourceTree.Root, ProjectFiles[project])).Descendants("ProjectReference")
            .Select(r => Path.GetFileNameWithoutExtension(r.Attribute("Include")!.Value.Replace('\\', '/')));
}
