using System.Diagnostics.CodeAnalysis;

namespace Quorate;

/// <summary>Marks a type as the arguments of a one-off job, which an <see cref="IQuorateJob{TArguments}"/> runs.</summary>
/// <remarks>
/// The type's name, with its namespace, identifies the job. Before you rename or move the type, add <see cref="QuorateJobNameAttribute"/> with
/// the old name, or the jobs that are still waiting have no handler.
/// </remarks>
[SuppressMessage("Design", "CA1040", Justification = "The compiler checks it as a constraint.")]
public interface IQuorateJobArguments;

/// <summary>Sets the name of the one-off job that has these arguments, so that it does not depend on the name of the type.</summary>
/// <param name="name">The name, which has 1 to 200 bytes in UTF-8, and no control characters.</param>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct, Inherited = false)]
public sealed class QuorateJobNameAttribute(string name) : Attribute
{
    /// <summary>Gets the name of the job.</summary>
    public string Name => name;
}
