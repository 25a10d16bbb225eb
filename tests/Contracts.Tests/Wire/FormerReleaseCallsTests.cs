using System.Reflection;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Schedules;

namespace Cavra.Actors.Contracts.Wire;

/// <summary>Tests calls to grains on a silo of the previous release, which lacks some methods (docs/guides/cluster.md).</summary>
public sealed class FormerReleaseCallsTests
{
    [Fact]
    public async Task CatalogOnAFormerSilo_NewCall_MovesItByAKnownOneAndIsMadeAgain()
    {
        var (catalog, calls) = Former<IRunbookCatalog>(new() { ["List"] = ImmutableArray<RunbookSummary>.Empty }, new()
        {
            ["Find"] = ImmutableArray<RunbookSummary>.Empty,
        });

        (await catalog.InvokeOnCurrentReleaseAsync(c => c.SearchRunbooksAsync(new RunbookQuery { Limit = 1 }))).ShouldBeEmpty();
        (await catalog.InvokeOnCurrentReleaseAsync(c => c.SearchRunbooksAsync(new RunbookQuery { Limit = 1 }))).ShouldBeEmpty();

        calls.ShouldBe(["Find", "List", "Find", "Find"]);
    }

    [Fact]
    public async Task CatalogOnAFormerSilo_OtherErrorThanAnUnknownCall_IsNotRepeated()
    {
        var (catalog, calls) = Former<IRunbookCatalog>([], []);

        await Should.ThrowAsync<TimeoutException>(() => catalog.InvokeOnCurrentReleaseAsync<int>(_ => throw new TimeoutException()));

        calls.ShouldBeEmpty();
    }

    [Fact]
    public async Task ScheduleOnAFormerSilo_Woken_IsAskedToReplaceAVersionThatItCannotHave()
    {
        var (schedule, calls) = Former<ISchedule>(new() { ["Put"] = new ScheduleReply(null, null) }, []);

        await schedule.CheckDueOnAnyReleaseAsync(new("demo"), "nightly");

        calls.ShouldBe(["Wake", "Put -1"]);
    }

    /// <summary>
    /// Creates a fake grain that supports some methods from the start and the rest only after it migrates. Any supported call triggers the
    /// migration.
    /// </summary>
    private static (TGrain Grain, List<string> Calls) Former<TGrain>(Dictionary<string, object> known, Dictionary<string, object> afterwards)
        where TGrain : class
    {
        var grain = DispatchProxy.Create<TGrain, FormerGrain>();
        var former = (FormerGrain)(object)grain;
        (former.Known, former.Afterwards) = (known, afterwards);
        return (grain, former.Calls);
    }

    /// <summary>A fake grain on an old silo. <see cref="DispatchProxy"/> requires the class to be unsealed.</summary>
    public class FormerGrain : DispatchProxy
    {
        private bool _hasMoved;

        internal Dictionary<string, object> Known { get; set; } = [];

        internal Dictionary<string, object> Afterwards { get; set; } = [];

        internal List<string> Calls { get; } = [];

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            var name = targetMethod!.GetWireName();
            Calls.Add(args?.OfType<long>().Select(version => $"{name} {version}").FirstOrDefault() ?? name);
            var isKnown = Known.TryGetValue(name, out var answer);
            _hasMoved |= isKnown;
            if (!isKnown && !(_hasMoved && Afterwards.TryGetValue(name, out answer)))
                return Failed(targetMethod!.ReturnType, new TypeLoadException(name));
            return typeof(Task).GetMethod(nameof(Task.FromResult))!.MakeGenericMethod(answer!.GetType()).Invoke(null, [answer]);
        }

        private static object Failed(Type task, Exception error) => task.IsGenericType
            ? typeof(Task).GetMethods().Single(m => m is { Name: nameof(Task.FromException), IsGenericMethod: true })
                .MakeGenericMethod(task.GetGenericArguments()).Invoke(null, [error])!
            : Task.FromException(error);
    }
}
