namespace Cavra.Actors.Cli.Dev.Demo.Kube;

/// <summary>Finds the programs that the demo cluster needs.</summary>
internal static class DemoKubePrograms
{
    private static readonly string[] Servers = ["etcd", "kube-apiserver", "kube-controller-manager"];

    /// <summary>Returns the path of a server program: from the PATH, or else from Cavra's cache folder.</summary>
    internal static string? FindServer(CliContext context, string name)
    {
        var cache = GetCacheFolder(context);
        var installed = Directory.Exists(cache) ? Directory.GetDirectories(cache, "kubernetes*").OrderDescending(StringComparer.Ordinal).ToList() : [];
        return GetSearchPath(context).Concat(installed.Select(folder => Path.Combine(folder, "bin")))
            .Select(folder => Path.Combine(folder, name)).FirstOrDefault(File.Exists);
    }

    /// <exception cref="CliFailureException">Names each missing program and how to install it.</exception>
    internal static void EnsureInstalled(CliContext context)
    {
        var missing = Servers.Where(name => FindServer(context, name) is null).ToList();
        var advice = new List<string>();
        if (missing.Count > 0)
            advice.Add("Add the control plane binaries to your PATH, or install them from conda-forge: micromamba create --prefix "
                + $"{Path.Combine(GetCacheFolder(context), "kubernetes")} --channel conda-forge etcd kubernetes-server kubernetes-client");
        if (!GetSearchPath(context).Any(folder => File.Exists(Path.Combine(folder, "kubectl"))))
        {
            missing.Add("kubectl");
            advice.Add($"Add kubectl to your PATH, and then restart `{context.CommandName} up` so that the workers can find kubectl.");
        }

        if (missing.Count > 0)
            throw new CliFailureException($"demo_missing_programs: The demo cluster needs {string.Join(", ", missing)}.\n{string.Join('\n', advice)}");
    }

    private static IEnumerable<string> GetSearchPath(CliContext context) => (context.GetVariable("PATH") ?? "").Split(':').Where(Path.IsPathRooted);

    private static string GetCacheFolder(CliContext context) =>
        Path.Combine(context.GetVariable("XDG_CACHE_HOME") is { Length: > 0 } cache ? cache : context.GetVariable("HOME") + "/.cache", "cavra");
}
