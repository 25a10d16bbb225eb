using Cavra.Actors.Silo.Settings;
using Microsoft.Extensions.Configuration;

namespace Cavra.Actors.Silo.Hosting;

/// <summary>Loads the configuration of a server program.</summary>
public static class ServerConfiguration
{
    /// <summary>Reads the file of <c>--config FILE</c>, then the <c>CAVRA_</c> environment variables, which take precedence.</summary>
    /// <exception cref="SettingException">The file does not exist, or an argument is unknown.</exception>
    public static IConfiguration Load(string[] arguments)
    {
        var configuration = new ConfigurationBuilder();
        if (arguments is ["--config", var file])
        {
            if (!File.Exists(file)) throw new SettingException("--config", $"refers to {file}, which does not exist");
            configuration.AddJsonFile(Path.GetFullPath(file), optional: false, reloadOnChange: false);
        }
        else if (arguments.Length > 0)
        {
            throw new SettingException(
                arguments[0],
                "is not a valid argument. Use --config FILE or CAVRA_* environment variables");
        }

        // The in-memory provider keeps values that the program sets itself when the other providers are reloaded.
        return configuration.AddEnvironmentVariables("CAVRA_").AddInMemoryCollection().Build();
    }
}
