using System.Net.Sockets;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Cluster;

/// <summary>Sends commands to the Redis instance that stores the cluster's silo membership.</summary>
internal static class MembershipRedisClient
{
    /// <summary>Sends an inline command and returns the raw response.</summary>
    public static async Task<string> SendCommandAsync(RunningCluster cluster, string command)
    {
        using var redis = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await redis.ConnectAsync(new UnixDomainSocketEndPoint(Path.Combine(cluster.Data.Root, "redis", "redis.sock")));
        await using var stream = new NetworkStream(redis);
        await stream.WriteAsync(Encoding.ASCII.GetBytes(command + "\r\nQUIT\r\n"));
        using var reader = new StreamReader(stream);
        return await reader.ReadToEndAsync();
    }
}
