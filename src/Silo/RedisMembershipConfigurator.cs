using Cavra.Actors.Silo.Settings;
using Orleans.Clustering.Redis;
using StackExchange.Redis;

namespace Cavra.Actors.Silo;

/// <summary>Configures Redis as the cluster membership store, identically for silos and clients.</summary>
internal static class RedisMembershipConfigurator
{
    /// <summary>The timeout for the initial connection and for each command.</summary>
    private const int TimeoutMilliseconds = 5000;

    /// <summary>Applies the connection string from <c>CAVRA_CLUSTER__REDIS</c> to the Orleans clustering options.</summary>
    /// <exception cref="SettingException">The connection string is invalid.</exception>
    internal static void Configure(RedisClusteringOptions options, string connectionString)
    {
        options.ConfigurationOptions = ParseConnectionString(connectionString);
        options.CreateMultiplexer = ConnectToRedisAsync;
    }

    private static ConfigurationOptions ParseConnectionString(string connectionString)
    {
        try
        {
            var parsed = ConfigurationOptions.Parse(connectionString);
            if (parsed.EndPoints.Count == 0) throw CreateSettingException("does not specify a host");
            parsed.ClientName = "cavra-membership";
            // Fail fast instead of queuing commands while Redis is unavailable. The silo has its own retries.
            parsed.ConnectTimeout = parsed.SyncTimeout = parsed.AsyncTimeout = TimeoutMilliseconds;
            parsed.BacklogPolicy = BacklogPolicy.FailFast;
            return parsed;
        }
        catch (ArgumentException)
        {
            // Drop the original exception: its message repeats the connection string, including the password.
            throw CreateSettingException("cannot be parsed");
        }
    }

    private static async Task<(IConnectionMultiplexer Multiplexer, bool IsShared)> ConnectToRedisAsync(RedisClusteringOptions options)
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
            throw CreateSettingException(
                $"refers to {hosts}, but Redis is not responding there or rejected the credentials. Start Redis or correct the setting");
        }
    }

    private static SettingException CreateSettingException(string problem) =>
        new(SiloSettingTable.ClusterRedis.VariableName, $"{problem}; it must be {SiloSettingTable.ClusterRedis.Bounds}");
}
