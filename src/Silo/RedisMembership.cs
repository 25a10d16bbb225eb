using Cavra.Actors.Silo.Settings;
using Orleans.Clustering.Redis;
using StackExchange.Redis;

namespace Cavra.Actors.Silo;

/// <summary>The Redis in which silos and clients find each other: the same for both.</summary>
internal static class RedisMembership
{
    /// <summary>Until a first connection must stand, and until one command must be answered.</summary>
    private const int PatienceMs = 5000;

    /// <summary>Sets the membership up.</summary>
    /// <param name="options">What Orleans asks for.</param>
    /// <param name="connection">The connection string (<c>CAVRA_CLUSTER__REDIS</c>).</param>
    /// <exception cref="SettingException">It cannot be read.</exception>
    internal static void Configure(RedisClusteringOptions options, string connection)
    {
        options.ConfigurationOptions = Parse(connection);
        options.CreateMultiplexer = Connect;
    }

    private static ConfigurationOptions Parse(string connection)
    {
        try
        {
            var parsed = ConfigurationOptions.Parse(connection);
            if (parsed.EndPoints.Count == 0) throw Wrong("does not specify a host");
            parsed.ClientName = "cavra-membership";
            // A Redis that is away for a while is waited for by the silo's own retries, not by commands that queue up.
            parsed.ConnectTimeout = parsed.SyncTimeout = parsed.AsyncTimeout = PatienceMs;
            parsed.BacklogPolicy = BacklogPolicy.FailFast;
            return parsed;
        }
        catch (ArgumentException)
        {
            // Redis' own message repeats the string, and with it the password.
            throw Wrong("cannot be parsed");
        }
    }

    private static async Task<(IConnectionMultiplexer Multiplexer, bool IsShared)> Connect(RedisClusteringOptions options)
    {
        try
        {
            return (await ConnectionMultiplexer.ConnectAsync(options.ConfigurationOptions!), false);
        }
        catch (RedisConnectionException)
        {
            var hosts = string.Join(
                ", ",
                options.ConfigurationOptions!.EndPoints.Select(e => e.ToString()!.Replace("Unspecified/", "", StringComparison.Ordinal))
            );
            throw Wrong($"refers to {hosts}, but Redis is not responding there or rejected the credentials. Start Redis or correct the setting");
        }
    }

    private static SettingException Wrong(string problem) =>
        new(SettingTable.ClusterRedis.Variable, $"{problem}; it must be {SettingTable.ClusterRedis.Bounds}");
}
