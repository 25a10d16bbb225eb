namespace Cavra.Actors.Hosts.Scripts;

/// <summary>Loads shell code for hosts without comments and indentation, so that editing those invalidates no login certificate.</summary>
internal static class EmbeddedShellScript
{
    public static string ReadText(string name)
    {
        using var reader = new StreamReader(typeof(EmbeddedShellScript).Assembly.GetManifestResourceStream(name)!);
        return reader.ReadToEnd().ReplaceLineEndings("\n");
    }

    public static string Load(string name)
    {
        var lines = ReadText(name).Split('\n').Select(line => line.TrimStart());
        return string.Concat(lines.Where(line => line is not ("" or ['#', ..])).Select(line => line + "\n"));
    }
}
