using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Changes;

/// <summary>The handlers of the kinds of target that another assembly defines.</summary>
internal static class ChangeHandlers
{
    private static ImmutableArray<Func<StepCommandRunner, IChangeHandler>> _factories = [];

    /// <summary>Adds a handler to each worker that this process starts afterwards.</summary>
    internal static void Register(Func<StepCommandRunner, IChangeHandler> create) =>
        ImmutableInterlocked.Update(ref _factories, factories => factories.Add(create));

    internal static IEnumerable<IChangeHandler> CreateRegistered(StepCommandRunner commands) => _factories.Select(create => create(commands));
}
