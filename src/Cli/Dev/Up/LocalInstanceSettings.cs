using Cavra.Actors.Installation.Files;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>The settings that the supervisor needs. Environment variables take precedence over the settings file.</summary>
internal sealed record LocalInstanceSettings
{
    private const int MaxWorkers = 64;

    /// <summary>The data directory (<c>CAVRA_DATA</c>).</summary>
    internal required DataDirectory Data { get; init; }

    /// <summary>The API's loopback port (<c>CAVRA_API_PORT</c>). Defaults to 8080; 0 picks a free port.</summary>
    internal required int ApiPort { get; init; }

    /// <summary>The port that workers connect to (<c>CAVRA_AGENT_PORT</c>). Defaults to 8443; 0 picks a free port.</summary>
    internal required int WorkerPort { get; init; }

    /// <summary>The number of local workers (<c>CAVRA_WORKERS</c>). Defaults to 1 and may be 0.</summary>
    internal required int WorkerCount { get; init; }

    /// <summary>The absolute path of the settings file, or null if none was specified.</summary>
    internal string? ConfigFile { get; init; }

    /// <summary>Loads the settings from environment variables and the optional settings file.</summary>
    /// <exception cref="CliFailureException">The file cannot be read, or a value is out of range.</exception>
    internal static LocalInstanceSettings Load(CliContext context, string? configFile)
    {
        var path = configFile is null ? null : Path.GetFullPath(configFile, context.CurrentDirectory);
        var values = ReadRawValues(context, path);
        return new LocalInstanceSettings
        {
            Data = DataDirectory.FromConfiguredPath(values["DATA"], context.CurrentDirectory),
            ApiPort = ParseIntSetting(values, "API_PORT", 8080, 65535),
            WorkerPort = ParseIntSetting(values, "AGENT_PORT", 8443, 65535),
            WorkerCount = ParseIntSetting(values, "WORKERS", 1, MaxWorkers),
            ConfigFile = path,
        };
    }

    private static Dictionary<string, string?> ReadRawValues(CliContext context, string? path)
    {
        IConfigurationRoot? file = null;
        if (path is not null)
        {
            if (!File.Exists(path)) throw new CliFailureException($"settings file not found: {path}", ExitCodes.Usage);
            try
            {
                file = new ConfigurationBuilder().AddJsonFile(path, optional: false, reloadOnChange: false).Build();
            }
            catch (InvalidDataException e)
            {
                throw new CliFailureException($"{path} is not a valid JSON settings file: {e.InnerException?.Message ?? e.Message}", ExitCodes.Usage);
            }
        }
        string[] names = ["DATA", "API_PORT", "AGENT_PORT", "WORKERS"];
        return names.ToDictionary(n => n, n => context.GetVariable("CAVRA_" + n) ?? file?[n]);
    }

    private static int ParseIntSetting(Dictionary<string, string?> values, string name, int defaultValue, int max)
    {
        if (values[name] is not { Length: > 0 } text)
            return defaultValue;
        return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= max
            ? number
            : throw new CliFailureException($"CAVRA_{name} is '{text}'; it must be an integer from 0 to {max}.", ExitCodes.Usage);
    }
}
