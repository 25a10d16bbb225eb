namespace Cavra.Actors.Cli.Dev.StaticConsole;

/// <summary>
/// Exports the built web console as a static demo. A marker in <c>index.html</c> makes the app use sample data instead of the API. URLs are
/// relative, so the directory can be served from any path.
/// </summary>
internal static class StaticConsoleExporter
{
    private const string IndexFileName = "index.html";
    private const string DemoMetaTag = """<meta name="cavra-demo" content="1" />""";

    // The page can load only its own files and cannot make API requests.
    private const string CspMetaTag = """
        <meta http-equiv="Content-Security-Policy" content="default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; font-src 'self'; base-uri 'none'; form-action 'none'" />
        """;

    /// <summary>Copies the console to the target directory and enables demo mode.</summary>
    /// <exception cref="CliFailureException">The console is not built, or the target directory contains other files.</exception>
    internal static async Task ExportAsync(string consoleDirectory, string target, CancellationToken cancellationToken)
    {
        var index = Path.Combine(consoleDirectory, IndexFileName);
        if (!File.Exists(index))
            throw new CliFailureException(
                $"the console is not built ({index} is missing). Install Node.js 20.19 or newer, then rebuild with ./cavra up"
            );
        var page = await File.ReadAllTextAsync(index, cancellationToken);
        await EnsureSafeToOverwriteAsync(target, cancellationToken);
        Directory.CreateDirectory(target);
        var assets = Path.Combine(target, "assets");
        if (Directory.Exists(assets)) Directory.Delete(assets, recursive: true);
        foreach (var file in Directory.EnumerateFiles(consoleDirectory, "*", SearchOption.AllDirectories))
        {
            var destination = Path.Combine(target, Path.GetRelativePath(consoleDirectory, file));
            Directory.CreateDirectory(Path.GetDirectoryName(destination)!);
            File.Copy(file, destination, overwrite: true);
        }

        // Without `.nojekyll`, GitHub Pages omits files whose names are special to Jekyll.
        await File.WriteAllTextAsync(Path.Combine(target, ".nojekyll"), "", cancellationToken);
        await File.WriteAllTextAsync(Path.Combine(target, IndexFileName), ConvertToDemoPage(page), cancellationToken);
    }

    private static string ConvertToDemoPage(string page) => page
        .Replace("\"/assets/", "\"./assets/", StringComparison.Ordinal)
        .Replace("<title>Cavra</title>", $"{CspMetaTag}\n    {DemoMetaTag}\n    <title>Cavra (demo)</title>", StringComparison.Ordinal);

    private static async Task EnsureSafeToOverwriteAsync(string target, CancellationToken cancellationToken)
    {
        if (File.Exists(target)) throw new CliFailureException($"{target} is a file. Specify a directory.", ExitCodes.Usage);
        if (!Directory.Exists(target) || !Directory.EnumerateFileSystemEntries(target).Any()) return;
        var index = Path.Combine(target, IndexFileName);
        if (!File.Exists(index) || !(await File.ReadAllTextAsync(index, cancellationToken)).Contains(DemoMetaTag, StringComparison.Ordinal))
            throw new CliFailureException($"{target} contains other files. Specify a new or empty directory.", ExitCodes.Usage);
    }
}
