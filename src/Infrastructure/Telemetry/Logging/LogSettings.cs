using Cavra.Actors.Telemetry.Logging.Sinks;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.Telemetry.Logging;

/// <summary>The validated logging settings.</summary>
/// <remarks>
/// The section uses the layout of Serilog.Settings.Configuration, but is not read with that package, because the package ignores misspelled
/// sinks and arguments, loads any assembly that a value names, and cannot limit the OpenTelemetry sink's queue.
/// </remarks>
internal sealed class LogSettings(CategoryLogLevels levels)
{
    private const int MaxSinks = 8;
    private static readonly string[] BuiltInSinkAssemblies = ["Serilog.Sinks.File", "Serilog.Sinks.Seq", "Serilog.Sinks.OpenTelemetry"];

    internal CategoryLogLevels Levels => levels;

    internal ImmutableArray<LogSinkSettings> Sinks { get; private init; } = [];

    /// <summary>Fields that the sinks receive with every record.</summary>
    internal ImmutableArray<KeyValuePair<string, string>> Properties { get; private init; } = [];

    /// <summary>The raw configuration values of <see cref="Sinks"/> and <see cref="Properties"/>, used to detect changes on reload.</summary>
    internal ImmutableArray<KeyValuePair<string, string?>> SinkValues { get; private init; } = [];

    /// <summary>Reads and validates the logging settings.</summary>
    /// <exception cref="InvalidDataException">A setting is unknown or invalid.</exception>
    internal static LogSettings FromConfiguration(IConfiguration configuration)
    {
        var section = configuration.GetSection("Serilog");
        if (!section.ReadChildren().Any()) return new(CategoryLogLevels.FromConfiguration(configuration["LOG_LEVEL"], minimum: null));

        section.EnsureOnlyKnownKeys("MinimumLevel", "WriteTo", "Properties", "Using");
        // Serilog's own examples have a Using list, so accept the assemblies that are built in.
        if (section.GetSection("Using").ReadChildren().FirstOrDefault(entry => !BuiltInSinkAssemblies.Contains(entry.Value)) is { } unsupported)
            throw unsupported.CreateError(
                $"cannot load '{unsupported.Value}'. Only these sinks are available: {string.Join(", ", BuiltInSinkAssemblies)}.");
        var (sinks, properties) = (section.GetSection("WriteTo"), section.GetSection("Properties"));
        if (sinks.ReadChildren().Skip(MaxSinks).Any()) throw sinks.CreateError($"has more than {MaxSinks} sinks.");
        return new(CategoryLogLevels.FromConfiguration(configuration["LOG_LEVEL"], section.GetSection("MinimumLevel")))
        {
            Sinks = [.. sinks.ReadChildren().Select(LogSinkSettings.FromConfiguration)],
            Properties = properties.ReadKeyValuePairs(),
            SinkValues = [.. sinks.AsEnumerable(), .. properties.AsEnumerable()],
        };
    }

    /// <summary>Reads the settings from a fresh copy of the file. The running configuration is not reloaded: other settings need a restart.</summary>
    /// <exception cref="InvalidDataException">The file cannot be read, or a setting is unknown or invalid.</exception>
    internal static LogSettings ReloadFromFile(IConfiguration configuration)
    {
        if (configuration is not IConfigurationRoot root)
            return FromConfiguration(configuration);
        var fresh = new ConfigurationBuilder();
        foreach (var provider in root.Providers)
            fresh.AddInMemoryCollection(provider is FileConfigurationProvider file ? ReadJsonFileValues(file) : CopyValues(provider, parent: null));
        return FromConfiguration(fresh.Build());
    }

    private static IEnumerable<KeyValuePair<string, string?>> CopyValues(IConfigurationProvider provider, string? parent)
    {
        foreach (var key in provider.GetChildKeys([], parent).Distinct(StringComparer.OrdinalIgnoreCase))
        {
            var path = parent is null ? key : ConfigurationPath.Combine(parent, key);
            if (provider.TryGet(path, out var value))
                yield return new(path, value);
            foreach (var child in CopyValues(provider, path)) yield return child;
        }
    }

    private static IEnumerable<KeyValuePair<string, string?>> ReadJsonFileValues(FileConfigurationProvider file)
    {
        var path = file.Source.FileProvider?.GetFileInfo(file.Source.Path!).PhysicalPath ?? file.Source.Path!;
        try
        {
            using var stream = File.OpenRead(path);
            return new ConfigurationBuilder().AddJsonStream(stream).Build().AsEnumerable();
        }
        catch (JsonException error)
        {
#pragma warning disable MA0054 // The parser's message quotes the file, which can contain secrets.
            throw new InvalidDataException($"{path} is not valid JSON (line {error.LineNumber + 1}).");
#pragma warning restore MA0054
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new InvalidDataException($"{path} cannot be read: {error.Message}", error);
        }
    }
}
