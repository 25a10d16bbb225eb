using System.Runtime.CompilerServices;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Assignments;

/// <summary>
/// The last answer about each step, for as long as the worker has its plan: runs of one runbook share their steps. The answer must follow from the
/// step and the question alone.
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
