using System.Text.Json.Nodes;
using Cavra.Actors.Deploy.Packages;
using Cavra.Actors.Testing.Facts;

namespace Cavra.Actors.Deploy;

/// <summary>Runs Helm, either from the PATH or from the copy that <c>./cavra test --slow</c> installs.</summary>
internal sealed class HelmRunner(string folder)
{
    private static readonly string LocalInstallFolder = Path.Combine(DeployFiles.RepositoryRoot, "artifacts/helm/bin");

    internal static bool IsInstalled { get; } = TestPrograms.Find("helm") is not null || File.Exists(Path.Combine(LocalInstallFolder, "helm"));

    internal Task<(int Code, string Output)> RunHelmAsync(string arguments) =>
        new IsolatedShell(folder, path: LocalInstallFolder).RunCommandAsync("helm " + arguments);

    /// <summary>Renders the chart with these values and returns the Kubernetes objects.</summary>
    internal async Task<List<JsonNode>> RenderChartAsync(string values = "", string? chart = null, bool hasHooks = false)
    {
        await File.WriteAllTextAsync(Path.Combine(folder, "values.yaml"), values);
        var options = hasHooks ? "" : "--no-hooks";
        var (code, output) = await RunHelmAsync($"template cavra '{chart ?? DeployFiles.GetPath("helm/cavra")}' {options} -f values.yaml 2>errors");
        code.ShouldBe(0, await File.ReadAllTextAsync(Path.Combine(folder, "errors")));
        return [.. DeployFiles.ParseYaml(output).Where(o => o is JsonObject)];
    }
}

/// <summary>Marks a test that is skipped if Helm is not installed.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class HelmFactAttribute : FactAttribute
{
    public HelmFactAttribute() => Skip = HelmRunner.IsInstalled ? null : "needs helm, which is neither on the PATH nor to be had by micromamba";
}
