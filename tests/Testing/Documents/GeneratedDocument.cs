namespace Cavra.Actors.Testing.Documents;

/// <summary>
/// Compares a page under docs/ with content that a test generates from the code, so that the test fails when the page is out of date.
/// </summary>
public static class GeneratedDocument
{
    /// <summary>When this environment variable is 1, tests write the pages instead of comparing them.</summary>
    public const string WriteVariable = "CAVRA_WRITE_DOCS";

    /// <summary>The repository root: the nearest folder above the test binaries that contains the solution file.</summary>
    public static string Root { get; } = FindRoot();

    /// <summary>
    /// Compares the file at <paramref name="path"/> (relative to the root) with the generated content. Returns null if they match, or else
    /// a message that explains how to update the file.
    /// </summary>
    public static string? CompareOrWrite(string path, string content)
    {
        var file = Path.Combine(Root, path);
        if (Environment.GetEnvironmentVariable(WriteVariable) == "1")
        {
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            File.WriteAllText(file, content);
            return null;
        }

        return File.Exists(file) && File.ReadAllText(file) == content
            ? null
            : $"{path} is not what the code says; run the test with {WriteVariable}=1 and read the difference.";
    }

    private static string FindRoot()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (folder is not null && !File.Exists(Path.Combine(folder.FullName, "Cavra.Actors.sln"))) folder = folder.Parent;
        return folder?.FullName ?? throw new InvalidOperationException("the tests do not run inside a checkout");
    }
}
