using System.Text.Json.Nodes;
using Cavra.Actors.Telemetry.Logging;
using Cavra.Actors.Testing;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.Telemetry.Tests.Logging;

/// <summary>A temporary folder with a settings file and the logs that it configures.</summary>
internal sealed class TempLogFolder : IDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(2);

    internal string Root { get; } = Directory.CreateTempSubdirectory("cavra-log-").FullName;

    internal string SettingsFile => Path.Combine(Root, "settings.json");

    internal TimeSpan FlushTimeout { get; set; } = WaitTimeout;

    public void Dispose() => Directory.Delete(Root, recursive: true);

    /// <summary>Writes the settings file.</summary>
    /// <param name="section">The members of the Serilog section. <c>ROOT</c> is replaced with the path of this folder.</param>
    internal void WriteSettings(string section) =>
        File.WriteAllText(SettingsFile, $$"""{"Serilog": { {{section.Replace("ROOT", Root, StringComparison.Ordinal)}} } }""");

    /// <summary>Writes the settings file and creates the logs from it.</summary>
    /// <param name="variables">Settings that override the file, as environment variables do.</param>
    internal ServerLogs OpenLogs(string section, string process = "api", params KeyValuePair<string, string?>[] variables)
    {
        WriteSettings(section);
        return ServerLogs.Create(
            new ConfigurationBuilder().AddJsonFile(SettingsFile).AddInMemoryCollection(variables).Build(),
            new("cavra-api", process) { FilePath = Path.Combine(Root, process + ".log"), FlushTimeout = FlushTimeout });
    }

    internal string ReadText(string name = "api.log") => Path.Combine(Root, name) is var path && File.Exists(path) ? File.ReadAllText(path) : "";

    internal List<JsonNode> ReadRecords(string name = "api.log") =>
        [.. ReadText(name).Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonNode.Parse(line)!)];

    internal List<string> ReadMessages(string name = "api.log") => [.. ReadRecords(name).Select(record => record["message"]!.ToString())];

    internal async Task WaitForTextAsync(string text, string name = "api.log")
    {
        var poller = new Poller(WaitTimeout, TimeSpan.FromMilliseconds(20));
        await poller.UntilAsync(() => ReadText(name).Contains(text, StringComparison.Ordinal), $"'{text}' in {name}");
    }
}
