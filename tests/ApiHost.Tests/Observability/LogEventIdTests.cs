using System.Reflection;
using Cavra.Actors.ApiHost.Hosting;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.ApiHost.Tests.Observability;

/// <summary>Operators alert on <c>event_id</c>, so each ID must have one meaning across the logs of all processes.</summary>
public sealed class LogEventIdTests
{
    private const BindingFlags Declared =
        BindingFlags.Instance | BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    [Fact]
    public void EveryLogMessage_HasAnEventIdOfItsOwn()
    {
        var messages = Product().SelectMany(Messages).ToList();
        messages.Select(m => m.Assembly).Distinct().Count().ShouldBeGreaterThan(4);
        messages.Count.ShouldBeGreaterThan(100);

        var shared = messages.GroupBy(m => m.Id).Where(same => same.Key <= 0 || same.Count() > 1).OrderBy(same => same.Key);

        shared.Select(same => $"{same.Key}: {string.Join(", ", same.Select(m => m.Method))}").ShouldBeEmpty();
    }

    // The server references every assembly that logs, including the worker's.
    private static Assembly[] Product()
    {
        var (found, open) = (new Dictionary<string, Assembly>(StringComparer.Ordinal), new Queue<Assembly>([typeof(ApiServer).Assembly]));
        while (open.TryDequeue(out var assembly))
        {
            if (!found.TryAdd(assembly.GetName().Name!, assembly)) continue;
            foreach (var name in assembly.GetReferencedAssemblies().Where(n => n.Name!.StartsWith("Cavra.Actors.", StringComparison.Ordinal)))
                open.Enqueue(Assembly.Load(name));
        }

        return [.. found.Values];
    }

    private static IEnumerable<(int Id, string Assembly, string Method)> Messages(Assembly assembly) =>
        from type in assembly.GetTypes()
        from method in type.GetMethods(Declared)
        let message = method.GetCustomAttribute<LoggerMessageAttribute>()
        where message is not null
        select (message.EventId, assembly.GetName().Name!, $"{type.FullName}.{method.Name}");
}
