using System.Reflection;
using Cavra.Actors.ApiHost.Hosting;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.ApiHost.Tests.Observability;

/// <summary>Operators alert on <c>event_id</c>, so each ID must have one meaning across the logs of all processes.</summary>
public sealed class LogEventIdTests
{
    private const BindingFlags DeclaredMembers =
        BindingFlags.Instance | BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    [Fact]
    public void LoggerMessages_AllAssemblies_HaveUniqueEventIds()
    {
        var messages = LoadProductAssemblies().SelectMany(FindLoggerMessages).ToList();
        messages.Select(m => m.Assembly).Distinct().Count().ShouldBeGreaterThan(4);
        messages.Count.ShouldBeGreaterThan(100);

        var duplicates = messages.GroupBy(m => m.Id).Where(sameId => sameId.Key <= 0 || sameId.Count() > 1).OrderBy(sameId => sameId.Key);

        duplicates.Select(sameId => $"{sameId.Key}: {string.Join(", ", sameId.Select(m => m.Method))}").ShouldBeEmpty();
    }

    // The server references every assembly that logs, including the worker's.
    private static Assembly[] LoadProductAssemblies()
    {
        var (found, pending) = (new Dictionary<string, Assembly>(StringComparer.Ordinal), new Queue<Assembly>([typeof(ApiServer).Assembly]));
        while (pending.TryDequeue(out var assembly))
        {
            if (!found.TryAdd(assembly.GetName().Name!, assembly)) continue;
            foreach (var name in assembly.GetReferencedAssemblies().Where(n => n.Name!.StartsWith("Cavra.Actors.", StringComparison.Ordinal)))
                pending.Enqueue(Assembly.Load(name));
        }

        return [.. found.Values];
    }

    private static IEnumerable<(int Id, string Assembly, string Method)> FindLoggerMessages(Assembly assembly) =>
        from type in assembly.GetTypes()
        from method in type.GetMethods(DeclaredMembers)
        let message = method.GetCustomAttribute<LoggerMessageAttribute>()
        where message is not null
        select (message.EventId, assembly.GetName().Name!, $"{type.FullName}.{method.Name}");
}
