namespace Cavra.Actors.Cli.Dev.Demo.Machines;

/// <summary>Reads the embedded scripts and configuration files that are installed on demo hosts.</summary>
internal static class DemoHostResourceReader
{
    internal static string Read(string name)
    {
        using var stream = typeof(DemoHostResourceReader).Assembly.GetManifestResourceStream("machines/" + name)
            ?? throw new InvalidOperationException($"the embedded resource {name} is missing");
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }
}
