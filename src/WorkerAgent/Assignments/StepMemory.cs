using System.Runtime.CompilerServices;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Assignments;

/// <summary>
/// Memoizes the last computed result for each planned step, for as long as the plan is in memory. Runs of the same runbook share step
/// objects. The result must depend only on the step and the lookup key.
/// </summary>
internal sealed class StepMemory<TQuestion>(Func<PlannedStep, TQuestion, string?> answer)
    where TQuestion : notnull
{
    private readonly ConditionalWeakTable<PlannedStep, Answered> _last = [];

    internal string? Of(PlannedStep step, TQuestion question)
    {
        if (_last.TryGetValue(step, out var last) && last.Question.Equals(question))
            return last.Answer;
        var now = new Answered(question, answer(step, question));
        _last.AddOrUpdate(step, now);
        return now.Answer;
    }

    private sealed record Answered(TQuestion Question, string? Answer);
}
