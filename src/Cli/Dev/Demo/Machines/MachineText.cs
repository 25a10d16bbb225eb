namespace Cavra.Actors.Cli.Dev.Demo.Machines;

/// <summary>The scripts and settings that hosts are given, kept as files beside this one.</summary>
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
