using Cavra.Actors.Telemetry.Logging;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Telemetry.Tests.Logging;

public sealed class LogSettingsTests : IDisposable
{
    private readonly TempLogFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(""" "WriteTo": [{"Name": "Sqe"}] """, "Serilog:WriteTo:0:Name must be File, Seq or OpenTelemetry, not 'Sqe'.")]
    [InlineData(""" "WriteTo": ["Console"] """, "Serilog:WriteTo:0 must be File, Seq or OpenTelemetry, not 'Console'.")]
    [InlineData(""" "WriteTo": "File" """, "Serilog:WriteTo must be an object or a list")]
    [InlineData(""" "WritTo": [{"Name": "File"}] """, "Serilog:WritTo ... MinimumLevel, WriteTo")]
    [InlineData(""" "WriteTo": [{"Name": "File", "Arg": {"path": "x"}}] """, "Serilog:WriteTo:0:Arg is not a supported setting")]
    [InlineData(""" "WriteTo": [{"Name": "File", "Args": {"pth": "x"}}] """, "Serilog:WriteTo:0:Args:pth ... path,")]
    [InlineData(""" "WriteTo": [{"Name": "File"}] """, "Serilog:WriteTo:0:Args:path is required.")]
    [InlineData(""" "WriteTo": [{"Name": "File", "Args": {"path": "ROOT"}}] """, "Add a file name.")]
    [InlineData(""" "WriteTo": [{"Name": "File", "Args": {"path": "ROOT/api.log"}}] """, "is already the default log file")]
    [InlineData(""" "WriteTo": [{"Name": "File", "Args": {"path": "ROOT/settings.json/x"}}] """, "which cannot be written")]
    [InlineData(""" "WriteTo": [{"Name": "File", "Args": {"path": "x", "rollingInterval": "Daily"}}] """, "Day, Hour, Minute, not 'Daily'.")]
    [InlineData(""" "WriteTo": [{"Name": "File", "Args": {"path": "x", "queueSizeLimit": 0}}] """, "from 1 to 100000, not '0'.")]
    [InlineData(""" "WriteTo": [{"Name": "File", "Args": {"path": "x", "restrictedToMinimumLevel": "Eror"}}] """, "or Fatal, not 'Eror'.")]
    [InlineData(""" "WriteTo": [{"Name": "File", "Args": {"path": "x", "formatter": "My.Type, My"}}] """, "formatter is not a supported setting")]
    [InlineData(""" "Using": ["Serilog.Sinks.File", "My.Assembly"] """, "Serilog:Using:1 cannot load 'My.Assembly'.")]
    [InlineData(""" "Enrich": [{"Name": "With", "Args": {"enricher": "My.Type, My"}}] """, "Serilog:Enrich is not a supported setting")]
    [InlineData(""" "MinimumLevel": "Debgu" """, "Serilog:MinimumLevel must be Verbose, Debug, Information, Warning, Error or Fatal, not 'Debgu'.")]
    [InlineData(""" "MinimumLevel": {"Overrides": {"Orleans": "Debug"}} """, "Serilog:MinimumLevel:Overrides is not a supported setting")]
    [InlineData(""" "MinimumLevel": {"Override": {"Orleans": "3"}} """, "Serilog:MinimumLevel:Override:Orleans must be Verbose")]
    [InlineData(""" "WriteTo": [{"Name": "Seq", "Args": {"serverUrl": "http://me:hunter2@127.0.0.1"}}] """, "serverUrl must be an http or https URL")]
    [InlineData(""" "WriteTo": [{"Name": "Seq", "Args": {"serverUrl": "http://127.0.0.1", "apiKey": "hunter2\nx"}}] """, "printable ASCII")]
    [InlineData(""" "WriteTo": [{"Name": "Seq", "Args": {"serverUrl": "http://127.0.0.1", "apiKy": "hunter2"}}] """, "apiKy is not a supported")]
    [InlineData(""" "WriteTo": [{"Name": "OpenTelemetry", "Args": {"endpoint": "http://127.0.0.1", "headers": "a=hunter2"}}] """, "must be an object")]
    [InlineData(""" "WriteTo": [{"Name": "OpenTelemetry", "Args": {"endpoint": "http://127.0.0.1", "headers": {"a b": "hunter2"}}}] """, "not a valid name")]
    public void Create_InvalidSection_ErrorNamesSettingWithoutSecrets(string section, string expected)
    {
        var message = Should.Throw<InvalidDataException>(() => _folder.OpenLogs(section)).Message;
        message.ShouldMention(expected);
        message.ShouldNotContain("hunter2");
    }

    [Theory]
    [InlineData("Cavra.Actors.Other", LogLevel.Error)]
    [InlineData("Cavra.Actors.Grains.Workers.Grain", LogLevel.Debug)]
    [InlineData("Cavra.Actors.Grains.Sessions.Grain", LogLevel.Warning)]
    [InlineData("Cavra.Actors.GrainsToo", LogLevel.Error)]
    [InlineData("Cavra.Actors.Storage.Journal", LogLevel.Information)]
    [InlineData("Orleans.Runtime.Silo", LogLevel.Information)]
    [InlineData("Orleans.Messaging", LogLevel.Warning)]
    public void MinimumLevel_SeveralOverrides_UsesMostSpecificOne(string category, LogLevel expected)
    {
        using var logs = _folder.OpenLogs(
            """
            "MinimumLevel": {"Override": {
                "Cavra.Actors.Grains": "Debug", "Cavra.Actors.Grains.Sessions": "warning", "Cavra.Actors.Storage": "Fatal", "Orleans.Runtime": "INFO"}}
            """,
            variables: [new("LOG_LEVEL", "ERROR"), new("SERILOG:MINIMUMLEVEL:OVERRIDE:CAVRA_ACTORS_STORAGE", "Information")]);
        var log = logs.CreateLogger(category);
        (log.IsEnabled(expected), log.IsEnabled(expected - 1)).ShouldBe((true, false));
    }

    [Fact]
    public void ReloadSettings_OverridesAndSinksChanged_UpdatesExistingLoggers()
    {
        using (var logs = _folder.OpenLogs(""))
        {
            var (log, other) = (logs.CreateLogger("Cavra.Actors.Dispatch.Grain"), logs.CreateLogger("Cavra.Actors.Other"));
            log.LogDebug("before");
            _folder.WriteSettings("""
                "MinimumLevel": {"Default": "Error", "Override": {"Cavra.Actors.Dispatch": "Debug"}},
                "WriteTo": [{"Name": "File", "Args": {"path": "ROOT/added.log"}}]
                """);
            logs.ReloadSettings();
            log.LogDebug("during");
            other.LogWarning("other");
            _folder.WriteSettings("");
            logs.ReloadSettings();
            log.LogDebug("after");
            other.LogInformation("last");
        }

        const string Reloaded = "Reloaded the logging settings. Additional sinks: ";
        _folder.ReadMessages().ShouldBe([Reloaded + 1, "during", Reloaded + 0, "last"]);
        _folder.ReadMessages("added.log").ShouldBe([Reloaded + 1, "during"]);
    }

    [Fact]
    public void ReloadSettings_FileChanged_PreservesVariablesAndOtherSettings()
    {
        _folder.WriteSettings("");
        var configuration = new ConfigurationBuilder().AddJsonFile(_folder.SettingsFile).AddEnvironmentVariables("CAVRA_UNUSED_").Build();
        configuration["Serilog:MinimumLevel:Override:Sample"] = "Debug";
        using var logs = ServerLogs.Create(configuration, new("cavra-api", "api"));
        File.WriteAllText(_folder.SettingsFile, """{"Other": "new", "Serilog": {"MinimumLevel": {"Override": {"Sample": "Error"}}}}""");

        logs.ReloadSettings();

        logs.CreateLogger("Sample").IsEnabled(LogLevel.Debug).ShouldBeTrue();
        configuration["Other"].ShouldBeNull();
    }

    [Theory]
    [InlineData("""{"Serilog": {"MinimumLevel": tru "apiKey hunter2"}}""", "settings.json is not valid JSON (line 1).")]
    [InlineData("""{"Serilog": {"MinimumLevel": "Error", "WriteTo": ["Sqe"]}}""", "not 'Sqe'")]
    [InlineData("""{"Serilog": {"MinimumLevel": "Error", "WriteTo": [{"Name": "File", "Args": {"path": "/"}}]}}""", "Add a file name.")]
    [InlineData(null, "settings.json cannot be read")]
    public void ReloadSettings_InvalidFile_KeepsSettingsAndLogsError(string? content, string expected)
    {
        using (var logs = _folder.OpenLogs(""" "MinimumLevel": "Debug", "WriteTo": [{"Name": "File", "Args": {"path": "ROOT/kept.log"}}] """))
        {
            if (content is null) File.Delete(_folder.SettingsFile);
            else File.WriteAllText(_folder.SettingsFile, content);
            logs.ReloadSettings();
            logs.CreateLogger("Sample").LogDebug("still logged");
        }

        var messages = _folder.ReadMessages("kept.log");
        messages[0].ShouldContain(expected);
        messages[1].ShouldBe("still logged");
        _folder.ReadText().ShouldNotContain("hunter2");
    }
}
