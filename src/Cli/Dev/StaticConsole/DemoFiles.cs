namespace Cavra.Actors.Cli.Dev.StaticConsole;

/// <summary>
/// The built console as a demo: the same files, with a mark in the page by which the script takes made-up data in place of the API. Addresses are
/// relative, so that the folder can lie anywhere on a server.
/// </summary>
internal static class DemoFiles
{
    private const string Page = "index.html";
    private const string Mark = """<meta name="cavra-demo" content="1" />""";

    // The page may load its own files and talk to nobody.
    private const string Policy = """
        <meta http-equiv="Content-Security-Policy" content="default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; base-uri 'none'; form-action 'none'" />
        """;

    /// <summary>Writes the demo.</summary>
    /// <exception cref="CliFailureException">There is no console to take, or the folder holds something else.</exception>
    internal static async Task WriteAsync(string console, string target, CancellationToken cancellationToken)
    {
        var index = Path.Combine(console, Page);
        if (!File.Exists(index))
            throw new CliFailureException(
                $"the console is not built ({index} is missing). Install Node.js 20.19 or newer, then rebuild with ./cavra up"
            );
        var page = await File.ReadAllTextAsync(index, cancellationToken);
        await RequireOwnAsync(target, cancellationToken);
        Directory.CreateDirectory(target);
        var assets = Path.Combine(target, "assets");
        if (Directory.Exists(assets)) Directory.Delete(assets, recursive: true);
        foreach (var file in Directory.EnumerateFiles(console, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(target, Path.GetRelativePath(console, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy, overwrite: true);
        }

        // GitHub Pages leaves out files whose names it thinks are its own, unless it finds this one.
        await File.WriteAllTextAsync(Path.Combine(target, ".nojekyll"), "", cancellationToken);
        await File.WriteAllTextAsync(Path.Combine(target, Page), Marked(page), cancellationToken);
    }

    private static string Marked(string page) => page
        .Replace("\"/assets/", "\"./assets/", StringComparison.Ordinal)
        .Replace("<title>Cavra</title>", $"{Policy}\n    {Mark}\n    <title>Cavra (demo)</title>", StringComparison.Ordinal);

    private static async Task RequireOwnAsync(string target, CancellationToken cancellationToken)
    {
        if (File.Exists(target)) throw new CliFailureException($"{target} is a file. Specify a directory.", ExitCodes.Usage);
        if (!Directory.Exists(target) || !Directory.EnumerateFileSystemEntries(target).Any()) return;
        var index = Path.Combine(target, Page);
        if (!File.Exists(index) || !(await File.ReadAllTextAsync(index, cancellationToken)).Contains(Mark, StringComparison.Ordinal))
            throw new CliFailureException($"{target} contains other files. Specify a new or empty directory.", ExitCodes.Usage);
    }
}
