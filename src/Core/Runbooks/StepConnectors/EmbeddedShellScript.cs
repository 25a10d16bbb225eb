namespace Cavra.Actors.Runbooks.StepConnectors;

/// <summary>Loads shell code for hosts without comments and indentation, so that editing those invalidates no login certificate.</summary>
internal static class EmbeddedShellScript
{
    public static bool Exists(string name) => typeof(EmbeddedShellScript).Assembly.GetManifestResourceInfo(name) is not null;

    public static string Load(string name)
    {
        using var reader = new StreamReader(typeof(EmbeddedShellScript).Assembly.GetManifestResourceStream(name)!);
        var lines = reader.ReadToEnd().ReplaceLineEndings("\n").Split('\n').Select(line => line.TrimStart());
        return string.Concat(lines.Where(line => line is not ("" or ['#', ..])).Select(line => line + "\n"));
    }
}
