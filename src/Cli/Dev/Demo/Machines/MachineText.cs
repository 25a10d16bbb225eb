namespace Cavra.Actors.Cli.Dev.Demo.Machines;

/// <summary>Reads the embedded scripts and configuration files that are installed on demo hosts.</summary>
internal static class MachineText
{
    internal static string Read(string name)
    {
        using var stream = typeof(MachineText).Assembly.GetManifestResourceStream("machines/" + name)
            ?? throw new InvalidOperationException($"the embedded resource {name} is missing");
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }
}
